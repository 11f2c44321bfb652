using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Preferred leaders and leadership transfers.</summary>
public sealed class LeadershipTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_draining_broker_transfers_all_leaderships_and_accepts_none(bool sleeps)
    {
        using var cluster = Ready(partitions: 12);
        if (sleeps)
            cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 12), 5000, "quiesced");

        var drained = cluster[1].Host!.DrainAsync(TimeSpan.FromSeconds(5));
        cluster.RunUntil(() => drained.IsCompleted, 1000, "drained");

        Assert.Equal(0, await drained);
        Assert.All(Enumerable.Range(0, 12), p => Assert.NotEqual(1, cluster.Leader(p)!.Id.Value));
        Assert.All(Enumerable.Range(0, 12), p =>
            Assert.Equal(2, cluster.Leader(p)!.Partition(p).Status.LeaderEpoch.Value)
        );
        cluster[2].Kill(isNoticed: true);
        cluster.RunUntil(() => Enumerable.Range(0, 12).All(p => cluster.Leader(p) is not null), 4000, "led");
        cluster.Run(2000);
        Assert.All(Enumerable.Range(0, 12), p => Assert.Equal(3, cluster.Leader(p)!.Id.Value));
    }

    [Fact]
    public async Task Draining_ends_at_its_timeout_when_nobody_could_take_over()
    {
        using var cluster = Ready(partitions: 1);
        cluster[2].Kill();
        cluster[3].Kill();

        var drained = cluster[1].Host!.DrainAsync(TimeSpan.FromMilliseconds(300));
        cluster.Run(400);

        Assert.True(drained.IsCompleted);
        Assert.Equal(1, await drained);
    }

    [Fact]
    public void A_produce_during_a_transfer_waits_for_less_than_a_quarter_of_a_second()
    {
        using var cluster = Ready(partitions: 1);
        var gap = TimeSpan.Zero;
        cluster[1].Host!.DrainAsync(TimeSpan.FromSeconds(5));

        var last = cluster.Time.GetTimestamp();
        for (var i = 0; i < 200; i++)
        {
            var responses = new RecordingProduceObserver();
            cluster.Leader()?.Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
            cluster.Run(10);
            if (!responses.Has(0) || responses[0].Status != ProduceStatus.Ok)
                continue;
            gap = TimeSpan.FromTicks(Math.Max(gap.Ticks, cluster.Time.GetElapsedTime(last).Ticks));
            last = cluster.Time.GetTimestamp();
        }

        Assert.NotEqual(1, cluster.Leader()!.Id.Value);
        Assert.InRange(gap.TotalMilliseconds, 0, 100);
    }

    [Fact]
    public void A_produce_that_comes_during_a_transfer_gets_a_response_when_the_successor_can_be_named()
    {
        using var cluster = Ready(partitions: 1);
        cluster[2].Flushes = false;
        cluster[1].Partition().TransferLeadershipAsync(cluster[2].Id);
        cluster.Run(50);
        var responses = new RecordingProduceObserver();

        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
        cluster.Run(100);
        Assert.False(responses.Has(0));
        cluster[2].Flushes = true;
        cluster.RunUntil(() => responses.Has(0), 100, "an answer");

        Assert.Equal(
            (ProduceStatus.NotLeader, 2, 2),
            (responses[0].Status, responses[0].Leader.Value, responses[0].LeaderEpoch.Value)
        );
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void Batches_received_during_a_failed_transfer_are_appended_in_order()
    {
        using var cluster = Ready(partitions: 1);
        cluster[2].Flushes = false;
        cluster[1].Partition().TransferLeadershipAsync(cluster[2].Id);
        cluster.Run(50);
        var responses = new RecordingProduceObserver();

        for (var i = 0; i < 5; i++)
            cluster[1].Partition().Produce(cluster.Batch(1, 7, i), AckLevel.Quorum, responses, i);
        Assert.False(responses.Has(0));
        cluster.RunUntil(() => responses.Has(4), 1000, "answers");

        Assert.Equal([0, 1, 2, 3, 4], Enumerable.Range(0, 5).Select(i => responses[i].BaseOffset.Value));
        Assert.All(Enumerable.Range(0, 5), i => Assert.Equal(ProduceStatus.Ok, responses[i].Status));
        Assert.Equal(1, cluster.Leader()!.Id.Value);
    }

    [Fact]
    public void Batches_uncommitted_at_a_transfer_get_a_response_once_the_successor_is_known()
    {
        using var cluster = Ready(partitions: 1);
        (cluster[1].Flushes, cluster[3].Flushes) = (false, false);
        var responses = new RecordingProduceObserver();
        cluster[1].Partition().Produce(cluster.Batch(1, 7, 0), AckLevel.Quorum, responses, 0);
        cluster[1].Partition().TransferLeadershipAsync(cluster[2].Id);

        cluster.RunUntil(() => !cluster[1].Partition().Status.IsLeader, 100, "stepped down");
        Assert.False(responses.Has(0));
        (cluster[1].Flushes, cluster[3].Flushes) = (true, true);
        cluster.RunUntil(() => responses.Has(0), 100, "an answer");

        Assert.Equal((ProduceStatus.NotLeader, 2), (responses[0].Status, responses[0].Leader.Value));
        Assert.Equal(
            (ProduceStatus.Ok, 0),
            (cluster.Produce(0, 7, 0).Status, cluster.Produce(0, 7, 0).BaseOffset.Value)
        );
        Assert.Equal(1, cluster.Produce(0, 7, 1).BaseOffset.Value);
    }

    [Fact]
    public void Waiting_for_a_successor_lasts_no_longer_than_an_election()
    {
        using var cluster = Ready(partitions: 1);
        (cluster[1].Flushes, cluster[3].Flushes) = (false, false);
        var responses = new RecordingProduceObserver();
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
        cluster[1].Partition().TransferLeadershipAsync(cluster[2].Id);
        cluster.RunUntil(() => !cluster[1].Partition().Status.IsLeader, 100, "stepped down");
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 1);

        cluster.RunUntil(() => responses.Has(0) && responses.Has(1), 1000, "answers");

        Assert.Equal((ProduceStatus.NotLeader, ProduceStatus.NotLeader), (responses[0].Status, responses[1].Status));
    }

    [Fact]
    public void The_preferred_replica_leads_again_some_time_after_it_is_back_in_sync()
    {
        using var cluster = Ready(partitions: 3);
        Prefer(cluster, 1);
        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => Enumerable.Range(0, 3).All(p => cluster.Leader(p) is not null), 2000, "led by others");
        cluster.Run(10_000);
        Assert.All(cluster.Nodes.Skip(1), n => Assert.Equal(3, n.Host!.QuiescedCount));

        cluster[1].Start();
        Prefer(cluster, 1);
        cluster.Run(cluster.Options.PreferredLeaderDelay);
        Assert.All(Enumerable.Range(0, 3), p => Assert.NotEqual(1, cluster.Leader(p)!.Id.Value));
        cluster.RunUntil(
            () => Enumerable.Range(0, 3).All(p => cluster.Leader(p)!.Id.Value == 1),
            7000,
            "led by the preferred"
        );

        cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 3), 5000, "quiesced again");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_flapping_broker_gets_no_leadership_back(bool restarts)
    {
        using var cluster = WithPreferredBrokerJustRestarted();
        var epoch = cluster.Leader()!.Partition().Status.LeaderEpoch;

        for (var i = 0; i < 3; i++)
        {
            cluster.Run(8000);
            if (restarts)
            {
                cluster[1].Kill();
                cluster[1].Start();
                continue;
            }

            cluster.CutBoth(1, 2);
            cluster.CutBoth(1, 3);
            cluster.Run(1000);
            cluster.Heal();
        }

        Assert.Equal(epoch, cluster.Leader()!.Partition().Status.LeaderEpoch);
        cluster.RunUntil(() => cluster.Leader() == cluster[1], 16_000, "led by the preferred replica");
    }

    [Fact]
    public void A_broker_that_fails_whenever_it_leads_waits_longer_each_time_until_it_restarts()
    {
        using var cluster = WithPreferredBrokerJustRestarted();
        var delay = cluster.Options.PreferredLeaderDelay;
        AwaitPreferred(withinMs: 16_000);

        foreach (var factor in (int[])[2, 4])
        {
            cluster.CutBoth(1, 2);
            cluster.CutBoth(1, 3);
            cluster.Run(3000);
            cluster.Heal();
            cluster.Run((delay * factor) - TimeSpan.FromSeconds(1));
            Assert.NotEqual(cluster[1], cluster.Leader());
            AwaitPreferred(withinMs: 8000);
        }

        cluster[1].Kill(isNoticed: true);
        cluster.Run(3000);
        cluster[1].Start();
        Prefer(cluster, 1);
        AwaitPreferred(withinMs: 17_000);

        void AwaitPreferred(int withinMs) =>
            cluster.RunUntil(() => cluster.Leader() == cluster[1], withinMs, "led by the preferred replica");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deferred_transfer_happens_when_the_deferral_ends_or_reaches_its_limit(bool ends)
    {
        using var cluster = Ready(partitions: 1);
        cluster[1].Partition().DeferPreferredLeader = true;
        Prefer(cluster, 2);

        cluster.Run(cluster.Options.PreferredLeaderDeferralMax);
        Assert.Equal(cluster[1], cluster.Leader());
        cluster[1].Partition().DeferPreferredLeader = !ends;

        cluster.RunUntil(() => cluster.Leader() == cluster[2], ends ? 200 : 5500, "led by the preferred replica");
    }

    [Theory]
    [InlineData("election", 200)]
    [InlineData("drain", 200)]
    [InlineData("reassignment", 5500)]
    public void An_operator_request_waits_neither_for_a_stable_broker_nor_for_a_deferral(
        string request,
        int millisecondsMax
    )
    {
        using var cluster = WithPreferredBrokerJustRestarted();
        var leader = cluster.Leader()!;
        leader.Partition().DeferPreferredLeader = true;
        cluster.Run(500);

        if (request == "election")
            leader.Partition().TransferLeadershipAsync(cluster[1].Id);
        if (request == "drain")
            leader.Host!.DrainAsync(TimeSpan.FromSeconds(5));
        if (request == "reassignment")
        {
            Prefer(cluster, leader.Id.Value);
            Prefer(cluster, 1);
        }

        cluster.RunUntil(() => cluster.Leader() is { } next && next != leader, millisecondsMax, "another leader");
    }

    [Fact]
    public void Transfers_to_a_declining_preferred_replica_back_off_while_the_leader_serves()
    {
        using var cluster = Ready(partitions: 1);
        cluster[2].Host!.DrainAsync(TimeSpan.Zero);
        cluster.ForgetTraffic();
        Prefer(cluster, 2);

        for (var i = 0; i < 600; i++)
        {
            var responses = new RecordingProduceObserver();
            cluster.Leader()!.Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
            cluster.Run(100);
            Assert.Equal((1, ProduceStatus.Ok), (cluster.Leader()!.Id.Value, responses[0].Status));
        }

        Assert.InRange(cluster.Traffic["TimeoutNow"], 2, 5);
        Assert.Equal(1, cluster[1].Partition().Status.LeaderEpoch.Value);
    }

    [Fact]
    public void A_full_disk_moves_the_leadership_to_a_broker_with_room_and_the_preferred_one_gets_it_back()
    {
        using var cluster = Ready(partitions: 1);
        Prefer(cluster, 1);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        var responses = new RecordingProduceObserver();
        cluster[1].Disk.CapacityBytes = cluster[1].Disk.UsedBytes;
        cluster[1].Partition().Produce(cluster.Batch(valueBytes: 4000), AckLevel.Quorum, responses, 0);

        // The others have room, so the batch is committed without this disk.
        cluster.RunUntil(() => responses.Has(0), 500, "an answer");
        Assert.Equal(ProduceStatus.Ok, responses[0].Status);
        cluster.RunUntil(() => cluster.Leader()!.Id.Value != 1, 500, "led elsewhere");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(8000);
        Assert.NotEqual(1, cluster.Leader()!.Id.Value);

        cluster[1].Disk.CapacityBytes = null;
        cluster[1].Host!.SpaceCheck.RetryWrites();
        cluster.RunUntil(() => cluster.Leader()!.Id.Value == 1, 70_000, "led by the preferred again");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void When_all_disks_are_full_the_leader_stays_and_refuses_with_a_retriable_error()
    {
        using var cluster = Ready(partitions: 1);
        foreach (var node in cluster.Nodes)
            node.Disk.CapacityBytes = node.Disk.UsedBytes;
        var responses = new RecordingProduceObserver();

        cluster[1].Partition().Produce(cluster.Batch(valueBytes: 4000), AckLevel.Quorum, responses, 0);
        cluster.RunUntil(() => responses.Has(0), 1500, "an answer");
        Assert.Equal(ProduceStatus.StorageError, responses[0].Status);
        cluster.Run(20_000);
        Assert.InRange(cluster.Leader()!.Partition().Status.LeaderEpoch.Value, 1, 3);

        foreach (var node in cluster.Nodes)
        {
            node.Disk.CapacityBytes = null;
            node.Host!.SpaceCheck.RetryWrites();
        }

        cluster.Run(1000);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Theory]
    [InlineData(true, 700)]
    [InlineData(false, 1600)]
    public void A_busy_partition_is_acknowledged_again_soon_after_its_leader_was_killed(
        bool connectionsBreak,
        int millisecondsMax
    )
    {
        using var cluster = Ready(partitions: 1);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);

        cluster[1].Kill(connectionsBreak);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, millisecondsMax, "a leader");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(2, cluster.Leader()!.Partition().Status.LeaderEpoch.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_lost_connection_replaces_a_silent_leader_before_the_election_timeout(bool isDisconnected)
    {
        using var cluster = Ready(partitions: 1);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);

        cluster[1].Kill(isNoticed: false);
        foreach (var follower in (int[])[2, 3])
            cluster[follower].Host!.Peers.PeerUnreachable(new NodeId(1), isDisconnected);
        cluster.Run(500);

        Assert.Equal(isDisconnected, cluster.Leader() is not null);
    }

    [Fact]
    public void Broken_connections_alone_do_not_depose_a_leader()
    {
        using var cluster = Ready(partitions: 4);

        for (var i = 0; i < 50; i++)
        {
            foreach (var node in cluster.Nodes)
                node.Host!.Peers.PeerUnreachable(new NodeId(1), isDisconnected: true);
            cluster.Run(100);
        }

        Assert.All(Enumerable.Range(0, 4), p =>
            Assert.Equal(
                (1, 1),
                (cluster.Leader(p)!.Id.Value, cluster.Leader(p)!.Partition(p).Status.LeaderEpoch.Value)
            )
        );
    }

    [Fact]
    public void A_possibly_deposed_leader_never_rejects_a_retry_permanently()
    {
        using var cluster = Ready(partitions: 1);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce(0, producerId: 7, sequence: 0).Status);
        cluster.Run(RejectedBatches.Expiration + TimeSpan.FromSeconds(1)); // a new leader reports no gaps
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        var responses = new RecordingProduceObserver();

        // Another leader may have acknowledged sequences 1 to 4, so sequence 5 may be valid.
        cluster[1].Partition().Produce(cluster.Batch(1, 7, 5), AckLevel.Quorum, responses, 0);
        cluster.Run(100);
        Assert.False(responses.Has(0));
        Assert.True(cluster[1].Partition().Status.IsLeader);
        cluster.Run(3000);

        Assert.Equal(ProduceStatus.NotLeader, responses[0].Status);
        cluster.Run(RejectedBatches.Expiration);
        Assert.Equal(ProduceStatus.OutOfOrderSequence, cluster.Produce(0, producerId: 7, sequence: 5).Status);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce(0, producerId: 7, sequence: 1).Status);
    }

    private static ReplicationTestCluster WithPreferredBrokerJustRestarted()
    {
        var cluster = Ready(partitions: 1);
        Prefer(cluster, 1);
        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 2000, "another leader");
        cluster[1].Start();
        Prefer(cluster, 1);
        return cluster;
    }

    private static void Prefer(ReplicationTestCluster cluster, int id)
    {
        foreach (var node in cluster.Nodes.Where(n => n.IsUp))
        {
            foreach (var partition in node.Host!.Partitions)
                partition.PreferLeader(new NodeId(id));
        }
    }

    private static ReplicationTestCluster Ready(int partitions)
    {
        var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        for (var p = 0; p < partitions; p++)
            cluster.Open(p);
        cluster.RunUntil(
            () => Enumerable.Range(0, partitions).All(p => cluster.Leader(p)?.Partition(p).Status.CanServe == true),
            300,
            "leaders"
        );
        return cluster;
    }
}
