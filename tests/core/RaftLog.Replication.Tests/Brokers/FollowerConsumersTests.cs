using RaftLog.Replication.Replicas;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

public sealed class FollowerConsumersTests
{
    [Fact]
    public void Only_a_follower_with_consumers_learns_of_each_commit_at_once()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        cluster.Run(1000);
        cluster[2].Partition().ReadInAnyRole(Offset.Zero, 1, atLeastOne: true, onlyStable: false, mayBlock: false);

        // The consumer of a quiesced partition does not expire.
        cluster.Run(2 * FollowerConsumers.PresenceTicks * cluster.Options.TickInterval);
        Assert.Equal([1, 1, 0], Produce());

        for (var i = 0; i < 200; i++)
        {
            Produce();
            cluster.Run(FollowerConsumers.PresenceTicks / 200 * cluster.Options.TickInterval);
        }

        Assert.Equal([202, 201, 201], Produce());

        // Returns the high watermarks before any time has passed.
        long[] Produce()
        {
            cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
            cluster.Settle();
            return [.. cluster.Nodes.Select(static node => node.Partition().Status.HighWatermark.Value)];
        }
    }
}
