using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Two full replicas and a witness (ADR 0012): any one of the three may be lost.</summary>
public sealed class WitnessTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Writes_continue_without_loss_when_any_one_of_three_voters_is_down(int lost)
    {
        using var cluster = Ready();
        for (var i = 0; i < 20; i++)
            Produce(cluster);
        cluster[lost].Kill(isNoticed: true);

        cluster.RunUntil(() => cluster.Leader() is not null, 2000, "a leader");
        for (var i = 0; i < 20; i++)
            Produce(cluster);
        cluster.Run(500);
        Assert.Equal(40, cluster.Leader()!.Partition().Status.HighWatermark.Value);

        cluster[lost].Start();
        cluster.Run(3000);
        Produce(cluster);
        cluster.Run(500);
        Assert.All([cluster[1], cluster[2]], node => Assert.Equal(41, node.Partition().Status.HighWatermark.Value));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Writes_continue_while_any_voter_is_isolated_and_the_voter_catches_up_later(int lost)
    {
        using var cluster = Ready();
        for (var i = 0; i < 5; i++)
            Produce(cluster);
        foreach (var other in cluster.Nodes.Where(node => node.Id.Value != lost))
            cluster.CutBoth(lost, other.Id.Value);

        cluster.RunUntil(() => cluster.Leader() is { } leader && leader.Id.Value != lost, 3000, "another leader");
        var watch = cluster.Time.GetTimestamp();
        for (var i = 0; i < 5; i++)
            Produce(cluster);
        Assert.InRange(cluster.Time.GetElapsedTime(watch), TimeSpan.Zero, TimeSpan.FromSeconds(1));

        cluster.Heal();
        cluster.Run(3000);
        AssertWhole(cluster, records: 10);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Any_one_of_three_voters_can_lose_its_log_and_be_refilled(int lost)
    {
        using var cluster = Ready();
        for (var i = 0; i < 20; i++)
            Produce(cluster);
        cluster.Run(2000);
        cluster[lost].Kill(isNoticed: true);
        foreach (
            var folder in cluster[lost]
                .Disk.ListDirectories("")
                .Where(name => name.StartsWith("orders", StringComparison.Ordinal))
        )
            cluster[lost].Disk.DeleteDirectory(folder);

        cluster[lost].Start();
        cluster.RunUntil(() => cluster.Leader() is not null, 3000, "a leader");
        Produce(cluster);
        cluster.Run(3000);

        AssertWhole(cluster, records: 21);
        Assert.DoesNotContain(cluster.Nodes, node => ReplicaOf(node).Node.IsRefilling);
    }

    /// <summary>
    /// Without the witness's vote, the remaining replica cannot lead, so no leader could refill the witness.
    /// </summary>
    [Fact]
    public void A_witness_whose_log_cannot_be_read_for_a_while_votes_again_afterwards()
    {
        using var cluster = Ready(options: new ReplicationOptions { MaintenanceInterval = TimeSpan.FromSeconds(1) });
        for (var i = 0; i < 20; i++)
            Produce(cluster);
        cluster.Run(2000);
        cluster[3].Kill(isNoticed: true);
        cluster[cluster.Leader()!.Id.Value].Kill(isNoticed: true);
        CorruptTailTests.LoseEnd(cluster[3]);
        cluster[3].Start();
        cluster.Run(10_000);
        Assert.Null(cluster.Leader());

        cluster[3].Disk.ReturnSectors();

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 30_000, "a leader");
        Produce(cluster);
        AssertWhole(cluster, records: 21);
    }

    [Fact]
    public void A_witness_with_an_unreadable_log_is_reset_when_a_full_replica_leads()
    {
        using var cluster = Ready();
        for (var i = 0; i < 20; i++)
            Produce(cluster);
        cluster.Run(2000);
        cluster[3].Kill(isNoticed: true);
        CorruptTailTests.LoseEnd(cluster[3]);

        cluster[3].Start();
        cluster.RunUntil(
            () => ReplicaOf(cluster[3]) is { Log.Health: ReplicaHealth.Healthy, Node.IsRefilling: false },
            5000,
            "filled again"
        );

        cluster[cluster.Leader()!.Id.Value].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader() is not null, 3000, "the other copy leads");
        Produce(cluster);
        AssertWhole(cluster, records: 21);
    }

    [Fact]
    public void A_copy_that_kept_up_leads_at_once_when_the_leader_dies_after_an_acknowledgement()
    {
        using var cluster = Ready();
        for (var i = 0; i < 40; i++)
        {
            Produce(cluster);
            cluster.Run(7 * i);
        }

        var leader = cluster.Leader()!;
        Produce(cluster);
        leader.Kill(isNoticed: true);

        cluster.RunUntil(() => cluster.Leader() is not null, 2000, "a leader");
        Produce(cluster);
        Assert.Equal(42, cluster.Leader()!.Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_witness_is_not_in_the_ISR()
    {
        using var cluster = Ready(new PartitionSettings { MinInSyncReplicas = 2 });
        cluster.Run(500);
        Produce(cluster);
        cluster.Run(500);
        var leader = cluster.Leader()!;
        Assert.Equal((2, 2), (leader.Partition().InSyncCount, leader.Partition().InSyncReplicasMin));
        Assert.Equal([1, 2], leader.Partition().Report!.InSync.Select(node => node.Value).Order());

        cluster[leader.Id.Value == 1 ? 2 : 1].Kill(isNoticed: true);
        cluster.Run(1000);

        Assert.Equal(ProduceStatus.NotEnoughReplicas, cluster.Produce().Status);
    }

    [Fact]
    public void A_suspect_witness_is_known_as_such_to_its_broker_and_to_the_leader_until_it_is_refilled()
    {
        using var cluster = Ready();
        Produce(cluster);
        cluster.Run(500);
        var (leader, host) = (cluster.Leader()!.Partition(), cluster[3].Host!);
        Assert.Equal((false, false), (host.Witnesses.IsSuspect(leader.Id), leader.HasUnhealthyWitness));

        host.Witnesses.DeleteExcluded(leader.Id, leader.Name, leader.Status.LeaderEpoch);
        cluster[3].OpenWitness(0, cluster.Voters());
        cluster[3].Flushes = false;
        Produce(cluster);
        cluster.RunUntil(() => leader.HasUnhealthyWitness, 2000, "the leader knows");
        Assert.True(host.Witnesses.IsSuspect(leader.Id));

        cluster[3].Flushes = true;
        cluster.RunUntil(() => !host.Witnesses.IsSuspect(leader.Id) && !leader.HasUnhealthyWitness, 3000, "refilled");
    }

    [Fact]
    public void A_witness_that_returns_to_a_sleeping_group_counts_as_healthy_again()
    {
        using var cluster = Ready();
        var leader = cluster.Leader()!;
        cluster[3].Kill(isNoticed: true);
        Produce(cluster);
        cluster.RunUntil(
            () => leader.Host!.QuiescedCount == 1 && leader.Partition().HasUnhealthyWitness,
            5000,
            "quiesced without the witness"
        );

        cluster[3].Start();

        cluster.RunUntil(() => !leader.Partition().HasUnhealthyWitness, 3000, "healthy");
    }

    [Fact]
    public void A_long_active_witness_keeps_a_small_log_without_records()
    {
        using var cluster = Ready();
        cluster[cluster.Leader()!.Id.Value == 1 ? 2 : 1].Kill(isNoticed: true);
        for (var i = 0; i < 5000; i++)
            Produce(cluster);

        var log = ReplicaOf(cluster[3]).Store;
        Assert.True(cluster.Leader()!.Partition().Replica.Store.LastIndex - log.LastIndex <= 1);
        Assert.Equal(log.FirstOffset, log.EndOffset);
        Assert.InRange(log.Bytes, 1, 300_000);
        Assert.True(log.FirstIndex > new LogIndex(1));
    }

    [Fact]
    public void A_witness_catches_up_past_entries_that_its_leader_has_trimmed()
    {
        using var cluster = Ready(new PartitionSettings { SegmentBytes = 8192 });
        var leader = cluster.Leader()!;
        cluster[3].Kill(isNoticed: true);
        for (var i = 0; i < 200; i++)
            Produce(cluster);
        leader.Partition().TrimAsync(new Offset(190));
        cluster.Run(2000);
        Assert.True(leader.Partition().Replica.Store.FirstIndex > new LogIndex(100));

        cluster[3].Start();
        cluster.Run(2000);
        cluster[leader.Id.Value == 1 ? 2 : 1].Kill(isNoticed: true);

        Produce(cluster);
        AssertWhole(cluster, records: 201);
    }

    [Fact]
    public void The_only_copy_with_the_newest_records_keeps_them_when_the_end_of_its_log_is_lost()
    {
        using var cluster = Ready();
        var (away, newest) = (cluster.Nodes.First(node => node.Has(0) && node != cluster.Leader()), cluster.Leader()!);
        away.Kill(isNoticed: true);
        for (var i = 0; i < 60; i++)
            Produce(cluster);
        cluster.Run(500);
        newest.Checkpoint!.Write(newest.Host!.Checkpoints.Positions(), clean: false);
        newest.Kill(isNoticed: true);
        var folder = newest
            .Disk.ListDirectories("")
            .Single(name => name.StartsWith("orders", StringComparison.Ordinal));
        using (var file = newest.Disk.Open($"{folder}/00000000000000000001.log", DiskOpenMode.ReadWrite))
            file.SetLength(5000);

        newest.Start();
        away.Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");

        Assert.Equal(newest, cluster.Leader());
        Assert.InRange(newest.Partition().Status.HighWatermark.Value, 20, 59);
        Assert.Empty(newest.Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void A_group_with_a_witness_quiesces_and_wakes_when_a_replica_is_lost()
    {
        using var cluster = Ready();
        Produce(cluster);
        cluster.RunUntil(() => cluster.Nodes.All(node => node.Host!.QuiescedCount == 1), 5000, "quiesced");

        cluster.Leader()!.Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader() is not null, 2000, "another leader");
        Produce(cluster);
    }

    [Fact]
    public void A_witness_and_a_full_replica_can_swap_brokers()
    {
        using var cluster = Ready();
        for (var i = 0; i < 10; i++)
            Produce(cluster);
        if (cluster.Leader()!.Id.Value != 1)
            cluster.Leader()!.Partition().TransferLeadershipAsync(new NodeId(1));
        cluster.RunUntil(() => cluster.Leader()?.Id.Value == 1, 3000, "node 1 leads");

        cluster.OpenOn(3);
        cluster[2].OpenWitness(0, cluster.Voters());
        foreach (var node in cluster.Nodes)
            node.Partition().SetTarget([cluster[1].Member, cluster[3].Member, cluster[2].Witness]);
        cluster.RunUntil(
            () => IsDone(cluster, [cluster[1].Member, cluster[2].Witness, cluster[3].Member]),
            5000,
            "moved"
        );
        Produce(cluster);

        // Deleting each broker's old role (replica or witness) leaves its new role intact.
        var report = cluster.Leader()!.Partition().Report!;
        Assert.True(cluster[2].DeleteExcluded(report));
        Assert.True(
            cluster[3].Host!.Witnesses.DeleteExcluded(report.Group, new TopicPartition("orders", 0), report.Term)
        );
        Assert.False(
            cluster[3].Host!.Witnesses.DeleteExcluded(report.Group, new TopicPartition("orders", 0), report.Term)
        );
        Assert.Empty(cluster[3].Host!.Witnesses.ListLeftovers());
        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader()?.Id.Value == 3, 3000, "the new copy leads");
        Produce(cluster);
        Assert.Equal(12, cluster[3].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_witness_that_joined_after_a_report_is_not_deleted_on_that_report_and_can_vote()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(0, null, 1, 2);
        cluster.RunUntil(() => cluster[1].Partition().Report is not null, 3000, "a report");
        var early = cluster[1].Partition().Report!;
        Member[] target = [cluster[1].Member, cluster[2].Member, cluster[3].Witness];
        cluster[3].OpenWitness(0, cluster.Voters());
        cluster[1].Partition().SetTarget([.. target]);
        cluster.RunUntil(() => IsDone(cluster, target), 5000, "the witness votes");
        cluster.Run(200);
        cluster[1].Kill(isNoticed: true);

        Assert.False(DeleteWitness(cluster[3], early));

        cluster.RunUntil(() => cluster.Leader() == cluster[2], 3000, "the other copy leads");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_witness_that_was_removed_under_load_is_deleted(bool isCounting)
    {
        using var cluster = Ready();
        Produce(cluster);
        var leader = cluster.Leader()!;
        if (isCounting)
            cluster[3 - leader.Id.Value].Kill(isNoticed: true);
        cluster.Run(1000);

        // The leader appends records after the configuration entry, before its own fsync commits that entry.
        leader.Partition().SetTarget([leader.Member]);
        for (var i = 0; i < 500 && leader.Partition().Report!.Voters.Length > 1; i++)
        {
            leader.Partition().Produce(cluster.Batch(), AckLevel.None, null, 0);
            leader.FlushOne();
            leader.Flushes = false;
            cluster.Run(10);
            leader.Flushes = true;
        }

        Assert.Single(leader.Partition().Report!.Voters);
        Assert.True(DeleteWitness(cluster[3], leader.Partition().Report!));
    }

    [Fact]
    public void A_witness_is_not_listed_as_a_partition_and_is_deleted_with_its_topic()
    {
        using var cluster = Ready();
        var host = cluster[3].Host!;
        Assert.Empty(host.Partitions);
        Assert.Empty(host.ListLeftovers());
        Assert.Equal([ReplicationTestCluster.Group()], host.Witnesses.Partitions);
        Assert.Equal([ReplicationTestCluster.Group()], host.ListReplicas());

        host.DeletePartitions([(ReplicationTestCluster.Group(), new TopicPartition("orders", 0))]);
        cluster.Run(100);
        Assert.Empty(host.Witnesses.Partitions);
        Assert.Empty(host.ListReplicas());
        Assert.DoesNotContain(cluster[3].Disk.ListDirectories(""), name =>
            name.StartsWith("orders", StringComparison.Ordinal)
        );
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.TrashDirectory));
    }

    private static bool DeleteWitness(TestNode node, PartitionReport report) =>
        node.Host!.Witnesses.DeleteExcluded(
            report.Group,
            new TopicPartition("orders", 0),
            report.Term,
            report.ConfigurationIndex
        );

    private static bool IsDone(ReplicationTestCluster cluster, Member[] voters) =>
        cluster.Leader() is { } leader
        && leader.Partition().Replica.Node.CommittedConfiguration.Equals(RaftConfiguration.Create(voters));

    private static RaftReplica ReplicaOf(TestNode node) =>
        node.Has(0) ? node.Partition().Replica : node.Host!.Witnesses.Find(ReplicationTestCluster.Group())!;

    /// <summary>Asserts that the live replicas have all records, and that the witness has caught up.</summary>
    private static void AssertWhole(ReplicationTestCluster cluster, int records)
    {
        cluster.Run(1000);
        var last = cluster.Leader()!.Partition().Replica.Log.CommitIndex;
        Assert.All(cluster.Nodes.Where(node => node.IsUp), node => Assert.Equal(last, ReplicaOf(node).Log.CommitIndex));
        Assert.All(cluster.Nodes.Where(node => node.IsUp && node.Has(0)), node =>
            Assert.Equal(records, node.Partition().Status.HighWatermark.Value)
        );
    }

    private static ReplicationTestCluster Ready(PartitionSettings? settings = null, ReplicationOptions? options = null)
    {
        var cluster = new ReplicationTestCluster(options: options);
        cluster.OpenWithWitness(settings: settings);
        cluster.RunUntil(() => cluster.Leader() is { } leader && leader.Partition().Status.IsLeader, 3000, "a leader");
        return cluster;
    }

    private static void Produce(ReplicationTestCluster cluster) =>
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
}
