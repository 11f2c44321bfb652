using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>The ticks of awake groups: exact for timers, and spread out on a crowded broker.</summary>
public sealed class TickTests
{
    private static readonly ReplicationOptions NeverQuiescing = new() { QuiesceAfter = Timeout.InfiniteTimeSpan };

    [Fact]
    public void A_follower_campaigns_at_the_very_tick_of_its_timeout()
    {
        using var cluster = new ReplicationTestCluster(
            options: NeverQuiescing with
            {
                // The brokers tolerate a long silence, so only the group's own timer can start the election.
                ReplicasPerTimeout = 1,
            }
        );
        for (var p = 0; p < 5; p++)
            cluster.Open(p);
        cluster.Run(1000);
        var follower = cluster[2].Partition();
        cluster.Cut(1, 2);
        cluster.Await(follower.DescribeReplicasAsync());

        cluster.Run((follower.Replica.Node.TicksUntilElection - 1) * cluster.Options.TickInterval);
        Assert.Equal(1, follower.Status.Leader.Value);

        cluster.Run(cluster.Options.TickInterval);
        Assert.True(follower.Status.Leader.IsNone);
    }

    [Fact]
    public void A_leader_sends_its_heartbeat_at_the_very_tick_at_which_it_is_due()
    {
        using var cluster = OpenBusyPartition();
        cluster.Produce();
        var ticks = cluster[1].Partition().Replica.Node.TicksUntilHeartbeat;
        Assert.Equal(cluster.Options.HeartbeatTicks + 1, ticks);
        cluster.ForgetTraffic();

        cluster.Run((ticks - 1) * cluster.Options.TickInterval);
        Assert.DoesNotContain(nameof(RaftMessageKind.Heartbeat), cluster.Traffic.Keys);

        cluster.Run(cluster.Options.TickInterval);
        Assert.Contains(nameof(RaftMessageKind.Heartbeat), cluster.Traffic.Keys);
    }

    [Fact]
    public void An_append_restarts_the_idle_time()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        cluster.Run(700);
        cluster.Produce();

        var idle = cluster.RunUntil(() => cluster[1].Host!.QuiescedCount == 1, 3000, "the group is quiesced");

        Assert.True(idle >= cluster.Options.QuiesceAfter, $"Quiesced after {idle}.");
    }

    [Fact]
    public void A_crowded_broker_spreads_a_slow_pass_over_several_ticks_and_waits_for_a_backlogged_peer()
    {
        const int Groups = 600;
        using var cluster = new ReplicationTestCluster(nodes: 1);
        for (var p = 0; p < Groups; p++)
            cluster.Open(p);
        cluster.Run(300);
        var partitions = cluster[1].Host!.Partitions.ToList();
        var versions = partitions.ConvertAll(static partition => partition.Published.StatusVersion);
        var awake = new AwakeReplicas(new ReplicationOptions { AwakeGroupsPerTick = 500, ReplicasPerTimeout = 500 });
        partitions.ForEach(partition => awake.Set(partition.Replica, true));
        var slow = new Microsoft.Extensions.Time.Testing.FakeTimeProvider
        {
            AutoAdvanceAmount = TimeSpan.FromSeconds(1),
        };
        List<int> ticked = [];

        foreach (var isBacklogged in (bool[])[false, false, true, false, false])
        {
            awake.Tick(slow, () => isBacklogged);
            ticked.Add(partitions.Where((partition, p) => partition.Published.StatusVersion != versions[p]).Count());
        }

        partitions.ForEach(partition => awake.Set(partition.Replica, false));
        Assert.Equal([0, 256, 256, 512, Groups], ticked);
    }

    private static ReplicationTestCluster OpenBusyPartition()
    {
        var cluster = new ReplicationTestCluster(options: NeverQuiescing);
        cluster.Open();
        cluster.Run(1000);
        cluster.Produce();
        return cluster;
    }
}
