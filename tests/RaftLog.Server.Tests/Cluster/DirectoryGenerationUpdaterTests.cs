using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>Brokers track each other's data directory generations, even without reconnecting.</summary>
public sealed class DirectoryGenerationUpdaterTests
{
    [Fact]
    public async Task Writes_advance_the_directory_generation_and_peers_record_it()
    {
        await using var cluster = await TestCluster.FormedAsync(3);
        var generationUpdater = cluster[1].Node.GenerationUpdater!;
        var before = DirectoryGeneration.Load(cluster.DiskOf(1)).Current;

        var written = await generationUpdater.AdvanceAsync(written: -1, TestContext.Current.CancellationToken);

        Assert.Equal(before + 1, DirectoryGeneration.Load(cluster.DiskOf(1)).Current);
        foreach (var other in new[] { 2, 3 })
        {
            var remembered = DirectoryGeneration
                .Load(cluster.DiskOf(other))
                .HighestBefore(cluster[1].Node.Identity.NodeUuid, incarnation: Guid.Empty);
            Assert.Equal(before + 1, remembered);
        }

        Assert.True(written > 0);
    }
}
