using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>A replica whose broker's state journal is stalled for a long time.</summary>
public sealed class HeldMessagesTests
{
    [Fact]
    public void Messages_behind_a_hung_journal_are_bounded_and_the_group_goes_on_once_it_writes()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader() is not null, 20_000, "a leader");
        var follower = cluster.Nodes.First(n => n != cluster.Leader());
        follower.Flushes = false;
        _ = follower.Host!.Rollback.MarkAllSuspectAsync();

        for (var second = 0; second < 120; second++)
        {
            cluster.Run(1000);
            Assert.InRange(follower.Partition().Replica.HeldMessages, 1, HardStateWriter.HeldMessagesMax);
        }

        Assert.Equal(HardStateWriter.HeldMessagesMax, follower.Partition().Replica.HeldMessages);
        follower.Flushes = true;
        cluster.RunUntil(() => !follower.Partition().Replica.Node.IsSuspect, 20_000, "it follows again");
        Assert.Equal(0, follower.Partition().Replica.HeldMessages);
    }
}
