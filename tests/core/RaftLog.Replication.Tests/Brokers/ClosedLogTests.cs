using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using static RaftLog.Replication.Tests.Brokers.CorruptTailTests;
using static RaftLog.Replication.Tests.Brokers.RefillTests;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// Unusable corrupt logs stay closed until they are repaired or refilled (docs/operating/corruption.md).
/// </summary>
public sealed class ClosedLogTests
{
    private const int HeaderBytes = 64;

    /// <summary>
    /// The other replicas are a majority of the last readable configuration, but may still lack this log's entries.
    /// </summary>
    [Fact]
    public void A_log_that_may_hide_a_change_of_members_stays_closed_until_another_replica_repairs_it()
    {
        using var cluster = new ReplicationTestCluster(nodes: 4);
        cluster.Open(settings: new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 10);
        cluster
            .Leader()!
            .Partition()
            .ChangeConfigurationAsync(new RaftConfigurationChange { Remove = [new NodeId(4)] });
        cluster.RunUntil(
            () => cluster[1].Partition().Replica.Node.CommittedConfiguration is { IsJoint: false, Voters.Count: 3 },
            3000,
            "three vote"
        );
        Fill(cluster, 20);
        cluster.Run(500);
        HideMembers(cluster[1]);
        foreach (var node in cluster.Nodes.Skip(1))
            node.Kill(isNoticed: true);

        for (var starts = 0; starts < 2; starts++)
        {
            if (starts > 0)
                cluster[1].Kill();
            cluster[1].Start();
            cluster.Run(5000);
            Assert.Equal(ReplicaHealth.Damaged, cluster[1].Partition().Status.Health);
            Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
        }

        cluster[2].Start();
        cluster[3].Start();
        cluster.RunUntil(() => IsWhole(cluster[1]), 9000, "repaired");
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(
            (31, 3),
            (
                cluster[1].Partition().Status.LogEndOffset.Value,
                cluster[1].Partition().Replica.Node.Configuration.Voters.Count
            )
        );
        Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    /// <summary>The report lists the others as learners, and the log hides all three membership changes.</summary>
    [Fact]
    public void A_former_sole_voter_whose_log_hides_the_promotions_does_not_lead_beside_the_others()
    {
        using var cluster = new ReplicationTestCluster(nodes: 3);
        cluster.Open(0, new PartitionSettings(), 1);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        var (partition, node) = (cluster[1].Partition(), cluster[1].Partition().Replica.Node);
        partition.Published.ReportedConfigurationIndex = LogIndex.Zero;
        partition.SetTarget([.. cluster.Nodes.Select(n => n.Member)]);
        foreach (var learner in cluster.Nodes.Skip(1))
            learner.Open(0, [cluster[1].Member], new PartitionSettings());
        cluster.Run(3000);
        Assert.Equal(2, node.Configuration.Learners.Count);

        (cluster[1].Reported, cluster[1].ReportedIndex) = (node.Configuration, node.ConfigurationIndex);
        partition.Published.ReportedConfigurationIndex = node.ConfigurationIndex;
        cluster.RunUntil(() => node.CommittedConfiguration is { IsJoint: false, Voters.Count: 3 }, 3000, "three vote");
        Fill(cluster, 20);
        cluster.Run(500);
        HideMembers(cluster[1], since: cluster[1].Reported);
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        cluster[1].Start();
        cluster.Run(5000);

        Assert.Equal(ReplicaHealth.Damaged, cluster[1].Partition().Status.Health);
        Assert.NotEqual(cluster[1], cluster.Leader());
        cluster.Heal();
        cluster.RunUntil(() => IsWhole(cluster[1]), 20_000, "repaired or refilled");
    }

    [Fact]
    public void An_unclean_election_reopens_a_log_whose_hidden_members_no_replica_has()
    {
        using var cluster = SoleVoterWithReportedLearner();
        var (group, name, term) = (ReplicationTestCluster.Group(), cluster[1].Partition().Name, new Term(1_000_001));
        HideMembers(cluster[1]);
        cluster[1].Start();
        cluster.Run(3000);
        Assert.Contains(
            "elect-leader --unclean",
            cluster[1].Partition().Replica.Store.Corruption?.Problem,
            StringComparison.Ordinal
        );

        var found = Assert.Single(cluster[1].Host!.UncleanRecovery.Describe(group, name, Term.Zero));
        Assert.Equal((false, true, 210), (found.IsCorrupt, found.IsClosed, found.EndOffset.Value));
        cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(group, name, term);
        cluster[1].Open(0, [cluster[1].Member], new PartitionSettings());

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "a leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(211, cluster[1].Partition().Status.LogEndOffset.Value);
    }

    [Fact]
    public void A_sole_voter_whose_log_hides_a_change_of_members_leads_once_current_metadata_lists_no_other()
    {
        using var cluster = SoleVoterWithReportedLearner();
        var before = cluster[1].Partition().Replica.Node;
        cluster[1].Partition().SetTarget([cluster[1].Member]);
        cluster.RunUntil(() => before.CommittedConfiguration.Learners.Count == 0, 3000, "no learner");
        Fill(cluster, 200);
        HideMembers(cluster[1]);
        (cluster[1].Reported, cluster[1].ReportedIndex) = (before.Configuration, before.ConfigurationIndex);

        cluster[1].IsReportCurrent = false;
        var failure = Assert.Throws<StorageFailedException>(() => cluster[1].Start());
        Assert.Contains("has reached the controller", failure.Message, StringComparison.Ordinal);
        cluster[1].Kill(isNoticed: true);

        cluster[1].IsReportCurrent = true;
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "a leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_sole_voter_with_a_learner_stays_offline_while_a_read_error_may_hide_a_change_of_members()
    {
        using var cluster = SoleVoterWithReportedLearner();
        var before = cluster[1].Partition().Replica.Node;
        cluster[1].Partition().SetTarget([cluster[1].Member]);
        cluster.RunUntil(() => before.CommittedConfiguration.Learners.Count == 0, 3000, "no learner");
        Fill(cluster, 200);
        cluster[1].Kill(isNoticed: true);
        cluster[1].Disk.LoseSector(LogOf(cluster[1]), HeaderPosition(cluster[1], before.Configuration) / 512);

        var failure = Assert.Throws<StorageFailedException>(() => cluster[1].Start());
        Assert.Contains("may hide a membership change", failure.Message, StringComparison.Ordinal);
        cluster[1].Kill(isNoticed: true);

        cluster[1].Disk.ReturnSectors();
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "a leader");
        var after = cluster[1].Partition().Replica.Node;
        Assert.Equal(
            (before.Configuration, before.ConfigurationIndex),
            (after.Configuration, after.ConfigurationIndex)
        );
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    private static ReplicationTestCluster SoleVoterWithReportedLearner()
    {
        var cluster = new ReplicationTestCluster(nodes: 2);
        cluster.Open(0, new PartitionSettings(), 1);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 10);
        cluster.CutBoth(1, 2);
        cluster[1].Partition().SetTarget([.. cluster.Nodes.Select(n => n.Member)]);
        var node = cluster[1].Partition().Replica.Node;
        cluster.RunUntil(() => node.CommittedConfiguration.Learners.Count == 1, 3000, "a learner");
        Fill(cluster, 200);
        (cluster[1].Reported, cluster[1].ReportedIndex) = (node.Configuration, node.ConfigurationIndex);
        return cluster;
    }

    /// <summary>
    /// Kills the node, and zeroes its log from an earlier configuration entry to the last one's header.
    /// </summary>
    private static void HideMembers(TestNode node, RaftConfiguration? since = null)
    {
        var members = node.Partition().Replica.Node.Configuration;
        node.Kill(isNoticed: true);
        using var file = node.Disk.Open(LogOf(node), DiskOpenMode.ReadWrite);
        var start = HeaderPosition(node, since ?? members);
        file.Write(new byte[HeaderPosition(node, members) + HeaderBytes - start], start);
        file.SyncData();
    }

    private static int HeaderPosition(TestNode node, RaftConfiguration members)
    {
        using var file = node.Disk.Open(LogOf(node), DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return bytes.AsSpan().LastIndexOf(members.ToBytes()) - HeaderBytes;
    }
}
