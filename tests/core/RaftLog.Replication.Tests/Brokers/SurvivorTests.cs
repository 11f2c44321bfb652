using RaftLog.Raft;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Unclean election: a partition that lost its majority resumes from one replica (ADR 0013).</summary>
public class SurvivorTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly Term Restart = new(1_000_000);

    [Fact]
    public void A_survivor_leads_alone_with_all_it_has_and_the_others_come_back_as_new_replicas()
    {
        using var cluster = WithRecords(5);
        cluster[2].Kill();
        cluster[3].Kill();
        cluster.Run(3000);
        Assert.Null(cluster.Leader());

        Assert.True(
            cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, Restart)
        );
        Open(cluster, 1);
        cluster.RunUntil(() => cluster.Leader() == cluster[1], 2000, "the survivor leads");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.True(cluster[1].Partition().Status.LeaderEpoch > Restart);

        foreach (var id in new[] { 2, 3 })
        {
            cluster[id].Start(opens: false);
            cluster[id]
                .Host!.UncleanRecovery.Follow(
                    ReplicationTestCluster.Group(),
                    Orders,
                    Restart,
                    hasLeader: true,
                    isAssigned: true
                );
            Open(cluster, id);
        }

        cluster[1].Partition().SetTarget([.. cluster.Nodes.Select(static n => n.Member)]);
        cluster.RunUntil(
            () => cluster[1].Partition().Report is { Voters.Length: 3, InSync.Length: 3 },
            30_000,
            "three replicas"
        );
        cluster.RunUntil(
            () => cluster.Nodes.All(static n => n.Partition().Status.HighWatermark.Value == 6),
            5000,
            "all have all records"
        );
        Assert.All([cluster[2], cluster[3]], static n =>
            Assert.Single(n.Disk.ListDirectories(DataDirectory.QuarantineDirectory))
        );
    }

    [Theory]
    [InlineData(false, true, "7@0")]
    [InlineData(true, false, "7@0 7@2")]
    public void A_transaction_whose_marker_the_survivor_lacks_is_aborted_whatever_the_producer_s_next_one_does(
        bool commitsFirst,
        bool commitsNext,
        string aborted
    )
    {
        using var cluster = WithRecords(0);
        var before = new TransactionSteps(cluster[1].Partition(), () => cluster.Run(20));
        before.Write(7, 0);
        cluster.CutBoth(1, 3);
        Assert.Equal(ProduceStatus.Ok, before.End(7, commitsFirst).Status);
        cluster[1].Kill();
        cluster[2].Kill();
        Assert.True(
            cluster[3].Host!.UncleanRecovery.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, Restart)
        );
        Open(cluster, 3);
        cluster.RunUntil(() => cluster[3].Partition().Status.CanServe, 2000, "the survivor leads");
        var after = new TransactionSteps(cluster[3].Partition(), () => cluster.Run(20));
        Assert.Equal((2, 2), after.Ends);

        after.Write(7, 1);
        after.End(7, commitsNext, timeMs: 2);

        Assert.Equal((ReadStatus.Ok, 4, aborted), after.Read(0));
    }

    [Fact]
    public void Old_disks_that_return_neither_elect_a_leader_nor_serve()
    {
        using var cluster = WithRecords(5);
        cluster[1].Kill();
        foreach (var id in new[] { 2, 3 })
            cluster[id]
                .Host!.UncleanRecovery.Follow(
                    ReplicationTestCluster.Group(),
                    Orders,
                    Restart,
                    hasLeader: false,
                    isAssigned: true
                );

        cluster.Run(5000);

        Assert.Null(cluster.Leader());
        Assert.All([cluster[2], cluster[3]], static n => Assert.False(n.Has(0)));
        Assert.All([cluster[2], cluster[3]], static n =>
            Assert.True(n.Host!.UncleanRecovery.IsOutdated(ReplicationTestCluster.Group(), Restart))
        );
    }

    [Fact]
    public void An_old_replica_that_meets_the_survivor_before_the_metadata_keeps_its_unique_entries()
    {
        using var cluster = WithRecords(5);
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        cluster.RunUntil(
            () => cluster.Leader() is { } leader && leader != cluster[1] && leader.Partition().Status.CanServe,
            5000,
            "a leader of two"
        );
        for (var i = 0; i < 3; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);
        cluster[2].Kill();
        cluster[3].Kill();
        cluster.Heal();
        cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, Restart);
        Open(cluster, 1);
        cluster.RunUntil(() => cluster.Leader() == cluster[1], 2000, "the survivor leads");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);

        // The broker opens its old log, and the leader treats it as a new replica.
        cluster[2].Start(opens: false);
        Open(cluster, 2);
        cluster[1].Partition().SetTarget([cluster[1].Member, cluster[2].Member]);
        cluster.Run(5000);
        Assert.Equal(8, cluster[2].Partition().Status.LogEndOffset.Value);

        // The metadata update arrives.
        Assert.True(cluster[2].Host!.UncleanRecovery.IsOutdated(ReplicationTestCluster.Group(), Restart));
        cluster[2]
            .Host!.UncleanRecovery.Follow(
                ReplicationTestCluster.Group(),
                Orders,
                Restart,
                hasLeader: true,
                isAssigned: true
            );
        Open(cluster, 2);
        cluster.RunUntil(
            () => cluster[2].Partition().Status.HighWatermark.Value == 6,
            10_000,
            "it has what the survivor has"
        );
        Assert.Single(cluster[2].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void A_log_is_kept_until_the_survivor_leads_and_can_become_the_next_survivor()
    {
        using var cluster = WithRecords(5);
        cluster[1].Kill();
        cluster[3].Kill();
        var survivors = cluster[2].Host!.UncleanRecovery;
        survivors.Follow(ReplicationTestCluster.Group(), Orders, Restart, hasLeader: false, isAssigned: true);

        var left = Assert.Single(survivors.Describe(ReplicationTestCluster.Group(), Orders, Restart));
        Assert.Equal((true, false, false, 5), (left.IsClosed, left.IsCorrupt, left.IsLeader, left.EndOffset.Value));

        Assert.True(survivors.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, new Term(Restart.Value + 1)));
        Open(cluster, 2);
        cluster.RunUntil(() => cluster.Leader() == cluster[2], 2000, "the second survivor leads");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(6, cluster[2].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_quarantined_log_becomes_the_next_survivor_if_the_survivor_is_lost_before_the_refill()
    {
        using var cluster = WithRecords(5);
        cluster[1].Kill();
        cluster[3].Kill();
        var (survivors, group) = (cluster[2].Host!.UncleanRecovery, ReplicationTestCluster.Group());
        survivors.Follow(group, Orders, Restart, hasLeader: true, isAssigned: true);
        Open(cluster, 2);
        Assert.Equal(0, cluster[2].Partition().Status.LogEndOffset.Value);

        Assert.Equal(5, Assert.Single(survivors.Describe(group, Orders, Restart)).EndOffset.Value);
        Assert.True(survivors.ContinueAsSoleVoter(group, Orders, new Term(2 * Restart.Value)));
        cluster.Settle();
        cluster[2].Kill();
        cluster[2].Start();

        cluster.RunUntil(() => cluster.Leader() == cluster[2], 2000, "the second survivor leads");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(6, cluster[2].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_crash_between_writing_the_entry_and_the_term_blocks_startup_until_both_are_done()
    {
        using var cluster = WithRecords(5);
        cluster[2].Kill();
        cluster[3].Kill();
        cluster[1].Flushes = false;
        cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, Restart);
        cluster[1].Kill();
        cluster[1].Flushes = true;
        cluster[1].Start(opens: false);

        Assert.Throws<InvalidHardStateException>(() => Open(cluster, 1));

        Assert.True(
            cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, Restart)
        );
        Assert.False(
            cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(ReplicationTestCluster.Group(), Orders, Restart)
        );
        Open(cluster, 1);
        cluster.RunUntil(() => cluster.Leader() == cluster[1], 2000, "the survivor leads");
        Assert.Equal(5, cluster[1].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void An_open_replica_reports_its_log_state_and_leadership()
    {
        using var cluster = WithRecords(2);
        var leader = cluster.Leader()!;

        foreach (var node in cluster.Nodes)
        {
            var log = Assert.Single(
                node.Host!.UncleanRecovery.Describe(ReplicationTestCluster.Group(), Orders, Term.Zero)
            );
            Assert.Equal((node.Member, node == leader, 2), (log.Self, log.IsLeader, log.EndOffset.Value));
            Assert.Equal((node.Partition().Status.LeaderEpoch, 3), (log.LastTerm, log.Configuration!.Voters.Count));
        }

        Assert.Empty(
            leader.Host!.UncleanRecovery.Describe(
                ReplicationTestCluster.Group(7),
                new TopicPartition("orders", 7),
                Term.Zero
            )
        );
    }

    [Fact]
    public void A_quiesced_leader_does_not_report_leadership_after_losing_its_majority()
    {
        using var cluster = WithRecords(2);
        cluster.RunUntil(() => cluster.Nodes.All(static n => n.Host!.QuiescedCount == 1), 30_000, "the group quiesced");
        var leader = cluster.Leader()!;

        foreach (var node in cluster.Nodes.Where(n => n != leader))
            node.Kill();
        cluster.Run(5000);

        Assert.False(
            Assert
                .Single(leader.Host!.UncleanRecovery.Describe(ReplicationTestCluster.Group(), Orders, Term.Zero))
                .IsLeader
        );
    }

    private static ReplicationTestCluster WithRecords(int count)
    {
        var cluster = new ReplicationTestCluster();
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 5000, "a leader");
        for (var i = 0; i < count; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.RunUntil(
            () => cluster.Nodes.All(n => n.Partition().Status.HighWatermark.Value == count),
            5000,
            "all have all records"
        );
        return cluster;
    }

    private static void Open(ReplicationTestCluster cluster, int node) =>
        cluster[node]
            .Host!.OpenPartition(
                ReplicationTestCluster.Group(),
                Orders,
                [.. cluster.Nodes.Select(static n => n.Member)],
                new PartitionSettings()
            );
}
