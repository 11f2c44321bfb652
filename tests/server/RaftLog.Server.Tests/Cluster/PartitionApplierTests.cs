using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Partitions;

namespace RaftLog.Server.Tests.Cluster;

public sealed class PartitionApplierTests
{
    /// <summary>
    /// Found by a simulator run: two brokers restored from backups elected a leader for a partition that had been
    /// reassigned away from both.
    /// </summary>
    [Fact]
    public async Task Possibly_stale_metadata_opens_no_partition_before_catching_up_with_the_controller()
    {
        var cluster = new TestClusterMetadata();
        await using var broker = await TestBroker.StartAsync();
        cluster.CreateOn("orders", [1]);
        var image = cluster.Image;
        var self = image.TopicsByName["orders"].Partitions[0].Assignment[0];
        var applier = new PartitionApplier(
            broker.Host,
            cluster.Configs,
            self,
            openThreads: 2,
            TimeProvider.System,
            NullLogger.Instance
        );
        var heardOf = 0;
        applier.Applying += applied => heardOf = applied.Brokers.Count;

        applier.Start(awaitsController: true);
        applier.Post(image, new LogIndex(7));
        await applier.AppliedAsync();
        Assert.Equal((1, 0, 0L), (heardOf, broker.Host.Partitions.Count(), applier.AppliedIndex.Value));

        applier.SetRegistrationIndex(new LogIndex(8));
        await applier.AppliedAsync();
        Assert.Empty(broker.Host.Partitions);

        applier.Post(image, new LogIndex(8));
        await applier.AppliedAsync();
        Assert.Equal("orders", Assert.Single(broker.Host.Partitions).Name.Topic);
        await applier.StopAsync();
    }
}
