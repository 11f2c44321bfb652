using RaftLog.Raft;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Brokers whose data directory was rolled back, losing acknowledged entries.</summary>
public sealed class SuspectMarkerTests
{
    [Fact]
    public void An_older_copy_and_a_broker_that_was_away_do_not_elect_a_leader_without_the_records_they_lack()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        Produce(cluster, 3);
        cluster[3].Kill(isNoticed: true);
        Produce(cluster, 1);
        var backup = cluster[2].Disk.Copy();
        Produce(cluster, 5);
        cluster[1].Kill(isNoticed: true);
        cluster[2].Kill(isNoticed: true);

        cluster[2].Restore(backup);
        cluster[2].Start();
        cluster[3].Start();
        cluster.Run(20_000);
        Assert.Null(cluster.Leader());

        cluster[1].Start();
        cluster.RunUntil(
            () => cluster.Leader()?.Partition().Status.HighWatermark.Value == 9,
            20_000,
            "a leader with all records"
        );
        cluster.RunUntil(() => !cluster[2].Partition().Replica.Node.IsSuspect, 5_000, "the copy is filled up");
        Assert.False(cluster.Leader()!.Partition().Replica.Node.ElectedBySuspects);

        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader() is not null, 20_000, "its vote counts again");
    }

    [Fact]
    public void A_healthy_majority_refills_a_restored_replica_automatically()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        Produce(cluster, 1);
        var backup = cluster[2].Disk.Copy();
        Produce(cluster, 5);
        cluster[2].Kill(isNoticed: true);

        cluster[2].Restore(backup);
        cluster[2].Start();

        Assert.True(cluster[2].Partition().Replica.Node.IsSuspect);
        cluster.RunUntil(() => !cluster[2].Partition().Replica.Node.IsSuspect, 20_000, "the copy is filled up");
        Assert.Equal(6, cluster[2].Partition().Status.LogEndOffset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_that_a_copy_has_never_heard_of_is_no_new_one(bool followsSurvivor)
    {
        using var cluster = new ReplicationTestCluster();
        var backup = cluster[2].Disk.Copy();
        cluster.Open();
        Produce(cluster, 3);
        cluster[3].Kill(isNoticed: true);
        Produce(cluster, 5);
        cluster[1].Kill(isNoticed: true);
        cluster[2].Kill(isNoticed: true);

        cluster[2].Restore(backup);
        cluster[2].Start(opens: !followsSurvivor);
        if (followsSurvivor)
        {
            cluster[2]
                .Host!.UncleanRecovery.Follow(
                    ReplicationTestCluster.Group(),
                    new TopicPartition("orders", 0),
                    new Term(1),
                    hasLeader: true,
                    isAssigned: true
                );
            cluster.OpenOn(2);
        }

        cluster[3].Start();
        cluster.Run(20_000);
        Assert.Null(cluster.Leader());

        cluster[1].Start();
        cluster.RunUntil(
            () => cluster.Leader()?.Partition().Status.HighWatermark.Value == 8,
            20_000,
            "a leader with all records"
        );
    }

    [Fact]
    public void The_only_replica_of_a_partition_may_be_copied_freely()
    {
        using var cluster = new ReplicationTestCluster(nodes: 1);
        cluster.Open();
        Produce(cluster, 3);
        var backup = cluster[1].Disk.Copy();
        cluster[1].Kill();

        cluster[1].Restore(backup);
        cluster[1].Start();

        cluster.RunUntil(() => cluster.Leader() is not null, 5_000, "a leader");
        Assert.Equal(
            (false, false),
            (cluster[1].Partition().Replica.Node.IsSuspect, cluster[1].Partition().Replica.Node.ElectedBySuspects)
        );
        Assert.Equal(3, cluster[1].Partition().Status.HighWatermark.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_from_before_the_others_joined_does_not_lead_without_them(bool syncsBeforeAck)
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(0, new PartitionSettings { SyncsBeforeAck = syncsBeforeAck }, 1);
        Produce(cluster, 3);
        var backup = cluster[1].Disk.Copy();
        cluster[1].Kill();

        cluster[1].Restore(backup);
        cluster[1].Reported = RaftConfiguration.Create([.. cluster.Nodes.Select(n => n.Member)]);
        cluster[1].Start();
        cluster.Run(20_000);

        Assert.Null(cluster.Leader());
        Assert.True(cluster[1].Partition().Replica.Node.IsSuspect);
    }

    [Fact]
    public void Backups_from_before_a_reassignment_elect_no_leader_among_themselves()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(0, new PartitionSettings(), 1, 2);
        Produce(cluster, 3);
        var copies = new[] { 1, 2 }.Select(id => (Id: id, Disk: cluster[id].Disk.Copy())).ToList();
        foreach (var (id, disk) in copies)
        {
            cluster[id].Kill();
            cluster[id].Restore(disk);
            (cluster[id].Reported, cluster[id].ReportedIndex) = (
                RaftConfiguration.Create([cluster[3].Member]),
                new LogIndex(1000)
            );
            cluster[id].Start();
        }

        cluster.Run(20_000);

        Assert.Null(cluster.Leader());
    }

    [Fact]
    public void Cold_backups_of_all_replicas_elect_a_leader_although_one_missed_a_membership_change()
    {
        using var cluster = new ReplicationTestCluster(nodes: 4);
        cluster.Open(0, new PartitionSettings(), 1, 2, 3);
        Produce(cluster, 3);
        if (cluster.Leader() == cluster[1])
        {
            cluster[1].Partition().TransferLeadershipAsync(new NodeId(2));
            cluster.RunUntil(() => cluster.Leader() == cluster[2], 5000, "another one leads");
        }

        cluster[1].Kill(isNoticed: true);
        cluster.OpenOn(4);
        foreach (var id in (int[])[2, 3, 4])
            cluster[id].Partition().SetTarget([cluster[1].Member, cluster[2].Member, cluster[4].Member]);
        cluster.RunUntil(
            () => cluster.Leader()?.Partition().Report is { } report && report.Voters.Any(v => v.Node.Value == 4),
            20_000,
            "moved"
        );
        var (members, index) = (
            cluster.Leader()!.Partition().Replica.Node.Configuration,
            cluster.Leader()!.Partition().Report!.ConfigurationIndex
        );
        foreach (var node in cluster.Nodes)
            node.Kill();
        foreach (var id in (int[])[1, 2, 4])
        {
            cluster[id].Restore(cluster[id].Disk.Copy());
            (cluster[id].Reported, cluster[id].ReportedIndex) = (members, index);
            cluster[id].Start();
        }

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 30_000, "a leader");
        Assert.Equal(3, cluster.Leader()!.Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void The_only_replica_does_not_wait_for_replicas_removed_since_the_last_report()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        Produce(cluster, 3);
        cluster[1].Partition().TransferLeadershipAsync(new NodeId(1));
        cluster.RunUntil(
            () => cluster.Leader() == cluster[1] && cluster[1].Partition().Report is not null,
            5000,
            "it leads"
        );
        var (members, index) = (
            cluster[1].Partition().Replica.Node.Configuration,
            cluster[1].Partition().Report!.ConfigurationIndex
        );
        cluster[1].Partition().SetTarget([cluster[1].Member]);
        cluster.RunUntil(() => cluster[1].Partition().Report is { Voters.Length: 1 }, 10_000, "it is alone");
        var copy = cluster[1].Disk.Copy();
        foreach (var node in cluster.Nodes)
            node.Kill();

        cluster[1].Restore(copy);
        (cluster[1].Reported, cluster[1].ReportedIndex) = (members, index);
        cluster[1].Start();

        cluster.RunUntil(() => cluster.Leader() == cluster[1], 5000, "it leads again");
        Assert.Equal(3, cluster[1].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void An_open_replica_persists_its_suspect_flag_before_reporting_it()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        Produce(cluster, 3);
        var follower = cluster.Nodes.First(n => n != cluster.Leader());
        cluster.Cut(cluster.Leader()!.Id.Value, follower.Id.Value);

        var onRecord = follower.Host!.Rollback.MarkAllSuspectAsync();
        Assert.True(follower.Partition().Replica.Node.IsSuspect);
        Assert.False(onRecord.IsCompleted);
        while (follower.FlushOne()) { }

        Assert.True(onRecord.IsCompletedSuccessfully);
        follower.Kill(mode: CrashMode.LosingAllUnsynced);
        follower.Start();
        Assert.True(follower.Partition().Replica.Node.IsSuspect);
        cluster.Heal();
        cluster.RunUntil(() => !follower.Partition().Replica.Node.IsSuspect, 20_000, "a leader clears it");
    }

    [Fact]
    public void A_leader_that_has_committed_has_all_entries_and_remains_leader()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        Produce(cluster, 3);
        var leader = cluster.Leader()!;

        var onRecord = leader.Host!.Rollback.MarkAllSuspectAsync();
        cluster.Settle();

        Assert.True(onRecord.IsCompletedSuccessfully);
        Assert.Equal((leader, false), (cluster.Leader(), leader.Partition().Replica.Node.IsSuspect));
    }

    private static void Produce(ReplicationTestCluster cluster, int batches)
    {
        cluster.RunUntil(
            () => cluster.Leader() is { } leader && leader.Partition().Replica.Log.CanServe,
            20_000,
            "a leader"
        );
        for (var i = 0; i < batches; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }
}
