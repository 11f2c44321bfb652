using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Leader reports to the controller, and ISR tracking.</summary>
public sealed class ReportTests
{
    [Fact]
    public void A_new_leader_reports_once_it_has_committed_in_its_term_and_followers_report_nothing()
    {
        using var cluster = Ready(out var reports);

        var report = Assert.Single(reports);
        Assert.Equal((1, 1), (report.Leader.Value, report.Term.Value));
        Assert.Equal([1, 2, 3], report.InSync.Select(n => n.Value));
        Assert.Equal(cluster.Nodes.Select(n => n.Member), report.Voters);
        Assert.Empty(report.Learners);
        Assert.All(cluster.Nodes.Skip(1), n => Assert.False(n.Host!.TakeReports([])));
    }

    [Fact]
    public void An_unchanged_partition_is_not_reported_whether_busy_or_idle()
    {
        using var cluster = Ready(out _);
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
            cluster.Run(50);
        }

        cluster.Run(5000);

        Assert.All(cluster.Nodes, n => Assert.False(n.Host!.TakeReports([])));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_crashed_broker_leaves_and_rejoins_the_ISR_even_of_a_quiesced_group(bool sleeps)
    {
        using var cluster = Ready(out _);
        if (sleeps)
            cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 1), 5000, "quiesced");
        else
            cluster.Produce();

        cluster[3].Kill();
        cluster.Run(900);
        Assert.Equal([1, 2], InSync(cluster[1]));
        Assert.Equal(sleeps ? 1 : 0, cluster[1].Host!.QuiescedCount);
        cluster[3].Start();
        cluster.Run(300);

        Assert.Equal([1, 2, 3], InSync(cluster[1]));
    }

    [Fact]
    public void A_returning_broker_rejoins_the_ISR_while_its_groups_are_quiescing()
    {
        var lost = new List<int>();
        for (var millisecondsAway = 1000; millisecondsAway < 1400; millisecondsAway += 10)
        {
            using var cluster = Ready(out _);
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
            cluster[3].Kill(isNoticed: true);
            cluster.Run(millisecondsAway);
            cluster[3].Start();
            cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 1), 5000, "quiesced");
            if (cluster[1].Partition().InSyncCount != 3)
                lost.Add(millisecondsAway);
        }

        Assert.Empty(lost);
    }

    [Fact]
    public void A_member_whose_response_arrives_together_with_its_consent_to_sleep_is_reported_in_sync()
    {
        var (slept, lost) = (0, new List<int>());
        for (var millisecondsAway = 1000; millisecondsAway < 1300; millisecondsAway += 10)
        {
            using var cluster = Ready(out _);
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
            cluster[3].Kill(isNoticed: true);
            cluster.Run(millisecondsAway);
            cluster[3].Start();
            cluster.RunUntil(() => cluster[1].Host!.Peers.Alive.Contains(cluster[3].Id), 200, "it is heard");
            cluster.Slow(3, 1);
            cluster.ForgetTraffic();
            for (var i = 0; i < 15 && cluster.Traffic.GetValueOrDefault("Agreed") < 2; i++)
                cluster.Run(10);
            cluster.Hasten();
            cluster.Settle(); // No time passes.
            if (cluster[1].Host!.QuiescedCount == 0)
                continue;
            slept++;
            if (cluster[1].Partition().InSyncCount != 3)
                lost.Add(millisecondsAway);
        }

        Assert.NotEqual(0, slept);
        Assert.Empty(lost);
    }

    [Fact]
    public void A_restarted_broker_rejoins_the_ISR_even_if_its_leaders_are_notified_slowly()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open(0);
        cluster.Open(1);
        cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 2), 5000, "quiesced");
        var awake = 0;
        cluster.Sending = (from, to, what) =>
        {
            // The thread has woken both partitions, but not yet reported the restart. Meanwhile the first partition
            // quiesces again.
            if (from != cluster[1].Id || to != cluster[3].Id || what != "Heartbeat" || ++awake < 2)
                return;
            cluster.Sending = null;
            cluster.RunUntil(() => cluster[1].Host!.QuiescedCount == 1, 5000, "quiesced again");
        };

        cluster[3].Kill();
        cluster[3].Start();
        cluster.RunUntil(() => cluster.Sending is null, 1000, "the restart is noticed");
        cluster.Run(3000);
        cluster[2].Kill();
        cluster.Run(900);

        Assert.Equal(2, cluster[1].Partition(0).InSyncCount);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(5000)]
    public void A_follower_that_comes_back_far_behind_is_in_sync_once_it_has_caught_up_and_not_before(
        int millisecondsAway
    )
    {
        using var cluster = Ready(out _);
        cluster[3].Kill();
        cluster.Run(millisecondsAway);
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);

        cluster[3].Flushes = false;
        cluster[3].Start();
        cluster.Run(2000);
        Assert.Equal(2, cluster[1].Partition().InSyncCount);
        Assert.Equal([1, 2], InSync(cluster[1]));
        cluster[3].Flushes = true;
        cluster.Run(200);

        Assert.Equal([1, 2, 3], InSync(cluster[1]));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_broker_that_returns_without_its_replica_does_not_rejoin_the_ISR(int replicas)
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        int[] nodes = [.. Enumerable.Range(1, replicas)];
        cluster.Open(nodes: nodes);
        cluster.RunUntil(() => nodes.All(id => cluster[id].Host!.QuiescedCount == 1), 5000, "quiesced");
        cluster[replicas].Kill();
        cluster.Run(900);
        var reports = Take(cluster[1]);

        cluster[replicas].Start(opens: false);
        for (var i = 0; i < 100; i++)
        {
            cluster.Run(20);
            cluster[1].Host!.TakeReports(reports);
        }

        Assert.Equal(nodes[..^1], reports[^1].InSync.Select(n => n.Value));
        Assert.All(reports, report => Assert.DoesNotContain(cluster[replicas].Id, report.InSync));
    }

    [Fact]
    public void A_follower_that_responds_and_makes_nothing_durable_falls_out_of_sync_after_the_lag_allowed()
    {
        using var cluster = Ready(
            out _,
            new ReplicationOptions
            {
                ReplicaLagMax = TimeSpan.FromSeconds(2),
                MaintenanceInterval = TimeSpan.FromHours(1),
            }
        );
        cluster[3].Flushes = false;
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);

        cluster.Run(1500);
        Assert.Equal(3, cluster[1].Partition().InSyncCount);
        cluster.Run(1000);
        Assert.Equal([1, 2], InSync(cluster[1]));
        cluster[3].Flushes = true;
        cluster.Run(200);

        Assert.Equal([1, 2, 3], InSync(cluster[1]));
    }

    [Fact]
    public void A_follower_that_is_always_a_little_behind_under_load_stays_in_sync()
    {
        using var cluster = Ready(
            out _,
            new ReplicationOptions
            {
                ReplicaLagMax = TimeSpan.FromSeconds(1),
                MaintenanceInterval = TimeSpan.FromHours(1),
            }
        );
        var partition = cluster[1].Partition();

        // A flush of node 3 is always followed by more entries, so that no tick ever finds it at the end.
        for (var i = 0; i < 300; i++)
        {
            cluster[3].Flushes = i % 3 == 2;
            cluster.Settle();
            cluster[3].Flushes = false;
            partition.Produce(cluster.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), i);
            cluster.Run(10);
            Assert.Equal(3, partition.InSyncCount);
        }
    }

    [Fact]
    public void A_new_leader_drops_a_lagging_voter_from_the_ISR_as_soon_as_it_detects_the_lag()
    {
        using var cluster = Ready(out _);
        cluster[3].Flushes = false;
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster[1].Partition().TransferLeadershipAsync(cluster[2].Id);
        cluster.RunUntil(
            () => cluster.Leader() == cluster[2] && cluster[2].Partition().Status.CanServe,
            1000,
            "the other leads"
        );

        cluster.Run(1000);

        Assert.Equal([1, 2], InSync(cluster[2]));
    }

    [Fact]
    public void acks_all_is_refused_at_once_while_fewer_than_min_insync_replicas_are_in_sync()
    {
        using var cluster = Ready(out _, settings: new PartitionSettings { MinInSyncReplicas = 3 });
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster[2].Kill();
        cluster.Run(900);
        var responses = new RecordingProduceObserver();

        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Leader, responses, 1);

        Assert.Equal(ProduceStatus.NotEnoughReplicas, responses[0].Status);
        cluster.RunUntil(() => responses.Has(1), 100, "the response for acks=1");
        Assert.Equal(ProduceStatus.Ok, responses[1].Status);
        cluster[2].Start();
        cluster.Run(300);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_produce_that_wakes_its_group_finds_its_followers_in_sync()
    {
        using var cluster = Ready(out _, settings: new PartitionSettings { MinInSyncReplicas = 3 });
        cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 1), 5000, "quiesced");

        var responses = new RecordingProduceObserver();
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, 0);
        cluster.Settle();

        Assert.Equal(ProduceStatus.Ok, responses[0].Status);
    }

    [Fact]
    public void Append_times_do_not_run_backwards_under_a_new_leader_whose_clock_is_behind()
    {
        using var cluster = Ready(out _);
        foreach (var node in cluster.Nodes.Skip(1))
            node.ClockOffset = TimeSpan.FromMinutes(-5);
        var before = cluster.Produce(takesAppendTime: true).LogAppendTimeMs;

        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(
            () => cluster.Leader() is { } leader && leader.Partition().Status.CanServe,
            4000,
            "another leader"
        );

        Assert.Equal(before, cluster.Produce(takesAppendTime: true).LogAppendTimeMs);
    }

    [Fact]
    public void Every_leader_reports_again_to_a_new_controller_and_raises_the_event()
    {
        using var cluster = Ready(out _);
        var raised = 0;
        cluster[1].Host!.ReportsPending += () => raised++;

        foreach (var node in cluster.Nodes)
            node.Host!.ReportAll();

        var reports = new List<PartitionReport>();
        Assert.True(cluster[1].Host!.TakeReports(reports));
        Assert.False(cluster[2].Host!.TakeReports(reports));
        Assert.Equal((1, 1), (reports.Count, raised));
    }

    [Fact]
    public void A_leader_that_lost_its_leadership_before_its_report_was_taken_reports_nothing()
    {
        using var cluster = Ready(out _);
        cluster[1].Host!.ReportAll();
        cluster[1].Partition().TransferLeadershipAsync(cluster[2].Id);
        cluster.RunUntil(() => cluster.Leader() == cluster[2], 1000, "the other leads");
        cluster.Run(100);

        Assert.False(cluster[1].Host!.TakeReports([]));
        var report = Assert.Single(Take(cluster[2]));
        Assert.Equal((2, 2), (report.Leader.Value, report.Term.Value));
    }

    private static ReplicationTestCluster Ready(
        out List<PartitionReport> reports,
        ReplicationOptions? options = null,
        PartitionSettings? settings = null
    )
    {
        var cluster = new ReplicationTestCluster(options: options);
        cluster.Run(300);
        cluster.Open(settings: settings);
        cluster.RunUntil(() => cluster.Leader() is { } leader && leader.Partition().Status.CanServe, 200, "a leader");
        cluster.Run(200);
        reports = Take(cluster[1]);
        return cluster;
    }

    private static List<PartitionReport> Take(TestNode node)
    {
        var reports = new List<PartitionReport>();
        node.Host!.TakeReports(reports);
        return reports;
    }

    private static IEnumerable<int> InSync(TestNode node) => Take(node)[^1].InSync.Select(n => n.Value);
}
