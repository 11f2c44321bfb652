using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Quiescing groups, and the events that must wake them (ADR 0010).</summary>
public sealed class QuiescenceTests
{
    [Fact]
    public void An_idle_group_quiesces_on_all_replicas_and_stops_sending_and_ticking()
    {
        using var cluster = Quiesced();

        cluster.ForgetTraffic();
        cluster.Run(5000);

        Assert.Equal(["node heartbeat"], cluster.Traffic.Keys);
        Assert.All(cluster.Nodes, node => Assert.Equal((1, 0), (node.Host!.QuiescedCount, node.Host.AwakeCount)));
        Assert.True(cluster.Leader()!.Partition().Status.CanServe);
    }

    [Fact]
    public void A_produce_wakes_its_group_without_an_extra_round_trip()
    {
        using var cluster = Quiesced();
        var responses = new RecordingProduceObserver();

        cluster.Leader()!.Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
        cluster.Settle(); // No time passes.

        Assert.Equal(ProduceStatus.Ok, responses[0].Status);
        cluster.Run(300);
        Assert.All(cluster.Nodes, node => Assert.Equal(1, node.Partition().Status.HighWatermark.Value));
        AssertQuiescesAgain(cluster);
    }

    [Fact]
    public void A_batch_that_waits_for_another_groups_backlog_wakes_its_group_and_is_appended_later()
    {
        using var cluster = Quiesced(partitions: 4, new ReplicationOptions { UncommittedBytesTotalMax = 10_000 });
        var leader = cluster.Leader(0)!;
        var idle = Partitions(4).Last(p => cluster.Leader(p) == leader);
        var responses = new RecordingProduceObserver();
        leader.Flushes = false;
        leader.Partition(0).Produce(cluster.Batch(valueBytes: 30_000), AckLevel.Quorum, responses, 0);
        cluster.Run(100);
        leader.Partition(idle).Produce(cluster.Batch(valueBytes: 30_000), AckLevel.Quorum, responses, 1);
        cluster.Run(100);
        Assert.False(responses.Has(1));

        leader.Flushes = true;
        cluster.RunUntil(() => responses.Has(1), 500, "a response");

        Assert.Equal((ProduceStatus.Ok, 0), (responses[1].Status, responses[1].BaseOffset.Value));
        AssertQuiescesAgain(cluster, 4);
    }

    [Fact]
    public async Task A_confirmed_read_of_a_quiesced_group_gets_responses_from_a_quorum()
    {
        using var cluster = Quiesced();

        var read = cluster.Leader()!.Partition().ConfirmReadAsync();
        cluster.Settle();

        Assert.True(read.IsCompleted);
        Assert.NotNull(await read);
    }

    [Fact]
    public async Task A_leader_that_was_replaced_while_it_slept_cut_off_confirms_no_read()
    {
        using var cluster = Quiesced();
        var old = cluster.Leader()!;
        CutOff(cluster, old);
        cluster.RunUntil(() => cluster.Leader() != old, 3000, "another leader");

        var read = old.Partition().ConfirmReadAsync();
        cluster.Run(3000);

        Assert.Null(await read);
    }

    [Theory]
    [InlineData(true, 700)]
    [InlineData(false, 1500)]
    public void When_the_leaders_broker_dies_its_sleeping_groups_elect_others_soon_and_once(
        bool connectionsBreak,
        int millisecondsMax
    )
    {
        using var cluster = Quiesced(partitions: 30);
        var victim = cluster.Leader()!;

        victim.Kill(connectionsBreak);
        cluster.RunUntil(
            () => Partitions(30).All(p => cluster.Leader(p) is not null),
            millisecondsMax,
            "a leader for every partition"
        );

        Assert.All(Partitions(30), p => Assert.Equal(2, cluster.Leader(p)!.Partition(p).Status.LeaderEpoch.Value));
        Assert.All(Partitions(30), p => Assert.Equal(ProduceStatus.Ok, cluster.Produce(p).Status));
    }

    [Fact]
    public void A_leader_that_restarts_faster_than_anyone_notices_leads_nothing_and_its_groups_wake()
    {
        using var cluster = Quiesced(partitions: 5);
        var victim = cluster.Leader()!;

        victim.Kill();
        victim.Start();
        cluster.RunUntil(
            () => Partitions(5).All(p => cluster.Leader(p) is not null),
            2500,
            "a leader for every partition"
        );

        Assert.All(Partitions(5), p => Assert.True(cluster.Leader(p)!.Partition(p).Status.LeaderEpoch.Value > 1));
        AssertQuiescesAgain(cluster, 5);
    }

    [Fact]
    public void A_broker_that_can_receive_but_not_send_loses_leadership_and_follows_after_the_network_heals()
    {
        using var cluster = Quiesced();
        var old = cluster.Leader()!;
        foreach (var other in cluster.Nodes)
            cluster.Cut(old.Id.Value, other.Id.Value);

        cluster.RunUntil(() => cluster.Leader() != old, 2000, "another leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Heal();
        cluster.Run(3000);

        Assert.False(old.Partition().Status.IsLeader);
        Assert.Equal(1, old.Partition().Status.HighWatermark.Value);
        AssertQuiescesAgain(cluster);
    }

    [Fact]
    public void A_follower_cut_off_from_its_leader_does_not_disrupt_the_others()
    {
        using var cluster = Quiesced();
        var leader = cluster.Leader()!;
        var follower = cluster.Nodes.First(n => n != leader);
        cluster.Cut(leader.Id.Value, follower.Id.Value);

        cluster.Run(10_000);

        Assert.Equal((leader, 1), (cluster.Leader(), leader.Partition().Status.LeaderEpoch.Value));
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Heal();
        AssertQuiescesAgain(cluster);
        Assert.Equal(1, leader.Partition().Status.LeaderEpoch.Value);
    }

    [Fact]
    public void A_group_whose_leader_stopped_on_a_living_broker_is_found_by_the_digest_and_elects_another()
    {
        using var cluster = Quiesced(partitions: 3);
        var leader = cluster.Leader(1)!;

        leader.Host!.DeletePartition(ReplicationTestCluster.Group(1));
        cluster.RunUntil(() => cluster.Leader(1) is { } next && next != leader, 4000, "another leader");

        Assert.Equal(1, cluster.Leader(0)!.Partition(0).Status.LeaderEpoch.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce(1).Status);
    }

    [Fact]
    public void A_dead_follower_wakes_nothing_and_its_return_is_one_probe_per_group()
    {
        using var cluster = Quiesced(partitions: 20);
        var follower = cluster.Nodes.First(n => n != cluster.Leader(0));
        foreach (var p in Partitions(20))
            Assert.NotEqual(follower, cluster.Leader(p));

        follower.Kill(isNoticed: true);
        cluster.Run(5000);
        Assert.All(cluster.Nodes.Where(n => n.IsUp), n => Assert.Equal(20, n.Host!.QuiescedCount));
        cluster.ForgetTraffic();
        follower.Start();
        cluster.RunUntil(
            () => Partitions(20).All(p => !follower.Partition(p).Status.Leader.IsNone),
            300,
            "the follower knows its leaders"
        );

        Assert.False(cluster.Traffic.ContainsKey("PreVoteRequest"));
        AssertQuiescesAgain(cluster, 20);
        Assert.All(Partitions(20), p => Assert.Equal(1, cluster.Leader(p)!.Partition(p).Status.LeaderEpoch.Value));
    }

    [Fact]
    public void A_restarted_follower_catches_up_although_its_group_is_quiesced()
    {
        using var cluster = Quiesced();
        var follower = cluster.Nodes.First(n => n != cluster.Leader());
        follower.Kill(isNoticed: true);
        cluster.Run(1000);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(4000);
        Assert.Equal(1, cluster.Leader()!.Host!.QuiescedCount);

        follower.Start();
        cluster.RunUntil(
            () => follower.Partition().Status.HighWatermark.Value == 1,
            500,
            "the follower holds what it missed"
        );

        AssertQuiescesAgain(cluster);
    }

    [Fact]
    public void A_late_message_that_wakes_one_replica_wakes_its_group_and_no_other()
    {
        using var cluster = Quiesced(partitions: 10);
        var leader = cluster.Leader(3)!;
        var follower = cluster.Nodes.First(n => n != leader);
        cluster.ForgetTraffic();

        follower.Host!.Peers.Deliver(
            ReplicationTestCluster.Group(3),
            new Raft.RaftMessage
            {
                Kind = Raft.RaftMessageKind.Heartbeat,
                From = leader.Id,
                To = follower.Id,
                FromReplica = leader.Member.ReplicaUuid,
                ToReplica = follower.Member.ReplicaUuid,
                Term = new Term(1),
                LastIndex = new LogIndex(1),
                Sequence = 1,
            },
            []
        );
        cluster.Run(4000);

        Assert.InRange(cluster.Traffic["Woke"], 1, 2); // The leader, once awake, wakes the other follower.
        Assert.False(cluster.Traffic.ContainsKey("PreVoteRequest"));
        Assert.InRange(cluster.Traffic["Offer"], 2, 4);
        AssertQuiescesAgain(cluster, 10);
    }

    [Fact]
    public void A_group_never_quiesces_with_only_a_minority()
    {
        using var cluster = new ReplicationTestCluster(
            5,
            new ReplicationOptions
            {
                QuiesceAfter = TimeSpan.FromMilliseconds(200),
                MaintenanceInterval = TimeSpan.FromHours(1),
            }
        );
        cluster.Run(300);
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader() is not null, 300, "a leader");

        // Keeps the group active past the minimum leadership age for quiescing. It then goes idle before the leader
        // notices the lost quorum.
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
            cluster.Run(100);
        }

        foreach (var node in cluster.Nodes.Skip(2))
            node.Kill(isNoticed: true);

        for (var i = 0; i < 300; i++)
        {
            cluster.Run(10);
            Assert.Equal(0, cluster[1].Host!.QuiescedCount);
        }

        Assert.False(cluster[1].Partition().Status.IsLeader);
    }

    [Fact]
    public void Appends_replace_heartbeats()
    {
        using var cluster = Quiesced();
        cluster.Produce();
        Assert.Contains("Heartbeat", cluster.Traffic.Keys);
        cluster.ForgetTraffic();

        for (var i = 0; i < 30; i++)
        {
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
            cluster.Run(90);
        }

        Assert.DoesNotContain("Heartbeat", cluster.Traffic.Keys);
    }

    [Fact]
    public void With_many_awake_groups_the_idle_ones_quiesce_early()
    {
        using var cluster = new ReplicationTestCluster(
            options: new ReplicationOptions { AwakeGroupsPerTick = 2, QuiesceAfter = TimeSpan.FromHours(1) }
        );
        cluster.Run(300);
        foreach (var p in Partitions(10))
            cluster.Open(p);

        cluster.Run(2000);

        Assert.All(cluster.Nodes, node => Assert.InRange(node.Host!.AwakeCount, 0, 2));
    }

    [Fact]
    public void Ticks_slow_to_a_third_at_most_with_a_long_election_timeout()
    {
        using var cluster = Quiesced(partitions: 5);
        var awake = new Replication.Replicas.AwakeReplicas(
            new ReplicationOptions { AwakeGroupsPerTick = 1, ElectionTimeout = TimeSpan.FromSeconds(5) }
        );
        var replicas = Partitions(5).Select(p => cluster[1].Partition(p).Replica).ToList();
        replicas.ForEach(replica => awake.Set(replica, true));
        var stride = awake.TickStride;
        replicas.ForEach(replica => awake.Set(replica, false));

        Assert.Equal(3, stride);
    }

    [Fact]
    public void A_leader_with_slowed_ticks_keeps_followers_that_tick_at_full_speed()
    {
        using var cluster = new ReplicationTestCluster(
            4,
            new ReplicationOptions { AwakeGroupsPerTick = 2, QuiesceAfter = Timeout.InfiniteTimeSpan }
        );
        cluster.Run(300);
        cluster.Open(0, null, 1, 2, 3);
        for (var p = 1; p < 20; p++)
            cluster.Open(p, null, 1, 4);
        cluster.Run(1000);
        cluster.ForgetTraffic();

        for (var i = 0; i < 20; i++)
        {
            cluster.Produce();
            cluster.Run(1010);
        }

        Assert.Equal(
            ["AppendEntries", "AppendEntriesResponse", "Heartbeat", "HeartbeatResponse", "node heartbeat"],
            cluster.Traffic.Keys.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void A_broker_with_many_replicas_waits_longer_for_a_silent_peer()
    {
        using var cluster = new ReplicationTestCluster(options: new ReplicationOptions { ReplicasPerTimeout = 3 });
        cluster.Run(300);
        foreach (var p in Partitions(4))
            cluster.Open(p);
        AssertQuiescesAgain(cluster, 4);

        cluster[1].Kill();
        cluster.Run(1000);

        Assert.Equal(0, cluster[2].Host!.AwakeCount);
        Assert.Equal(2 * cluster.Options.ElectionTimeout, cluster[2].ReadTimeout);
        cluster.RunUntil(() => Partitions(4).All(p => cluster.Leader(p) is not null), 1000, "new leaders");
    }

    private static IEnumerable<int> Partitions(int count) => Enumerable.Range(0, count);

    private static ReplicationTestCluster Quiesced(int partitions = 1, ReplicationOptions? options = null)
    {
        var cluster = new ReplicationTestCluster(options: options);
        cluster.Run(300);
        foreach (var p in Partitions(partitions))
            cluster.Open(p);
        AssertQuiescesAgain(cluster, partitions);
        return cluster;
    }

    private static void AssertQuiescesAgain(ReplicationTestCluster cluster, int partitions = 1) =>
        cluster.RunUntil(
            () => cluster.Nodes.All(n => n.Host!.QuiescedCount == partitions),
            8000,
            "all groups quiesced"
        );

    private static void CutOff(ReplicationTestCluster cluster, TestNode node)
    {
        foreach (var other in cluster.Nodes)
            cluster.CutBoth(node.Id.Value, other.Id.Value);
    }
}
