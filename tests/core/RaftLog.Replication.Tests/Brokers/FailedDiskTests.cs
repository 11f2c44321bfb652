using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// A replica stopped by a failed fsync reopens while the broker runs, as safely as after a restart (trap 22).
/// </summary>
public sealed class FailedDiskTests
{
    private static readonly ReplicationOptions Caring = new() { MaintenanceInterval = TimeSpan.FromSeconds(1) };

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, true)]
    [InlineData(3, false)]
    public void A_replica_reopened_after_a_failed_fsync_survives_a_power_cut(int victim, bool isMarked)
    {
        using var cluster = Ready(3);
        var node = cluster[victim];
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        var old = FailSync(cluster, node, isMarked);
        cluster.RunUntil(() => node.Partition() != old, 5000, "opened anew");
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "a leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);

        var log = node.Partition().Replica.Store;
        var (flushed, term) = (log.AckableIndex, log.TermAt(log.AckableIndex));
        Assert.Equal(cluster.Leader()!.Partition().Replica.Store.LastIndex, flushed);
        Assert.False(node.Partition().IsRefilling);
        node.Kill(isNoticed: true, CrashMode.LosingAllUnsynced);
        node.Start();

        Assert.Equal(
            (flushed, term),
            (node.Partition().Replica.Store.LastIndex, node.Partition().Replica.Store.LastTerm)
        );
        Assert.False(node.Partition().IsRefilling);
    }

    [Fact]
    public void Settings_that_change_while_a_replica_reopens_are_applied()
    {
        using var cluster = Ready(3);
        var node = cluster[3];
        var old = FailSync(cluster, node, isMarked: true);
        var changed = old.Settings with { RetentionMs = 123_456_789 };
        node.Disk.BeforeChange = (operation, path) =>
        {
            if (operation == DiskOperation.Delete && path.EndsWith(".sync-failed", StringComparison.Ordinal))
                old.Configure(changed);
        };

        cluster.RunUntil(() => node.Partition() != old, 5000, "reopened");
        Assert.Equal(changed, node.Partition().Settings);
    }

    [Fact]
    public void A_failed_sync_is_remembered_while_the_disk_does_not_give_the_log_back()
    {
        using var cluster = Ready(3);
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);
        FailSync(cluster, cluster[3], isMarked: false);
        cluster.CutBoth(1, 3);
        cluster.CutBoth(2, 3);
        // This sector contains only the unsynced batch.
        cluster[3].Disk.LoseSector(CorruptTailTests.LogOf(cluster[3]), sector: 3);
        cluster.RunUntil(
            () => cluster[3].Partition().Status.Health == ReplicaHealth.Damaged,
            5000,
            "opened anew, and unreadable"
        );

        cluster[3].Disk.ReturnSectors();
        cluster.RunUntil(
            () => cluster[3].Partition().Status.Health == ReplicaHealth.Healthy,
            10_000,
            "opened once more"
        );
        var flushed = cluster[3].Partition().Replica.Store.AckableIndex;
        cluster[3].Kill(isNoticed: true, CrashMode.LosingAllUnsynced);
        cluster[3].Start();

        Assert.Equal(flushed, cluster[3].Partition().Replica.Store.LastIndex);
    }

    [Fact]
    public void The_only_replica_of_a_partition_serves_again_with_everything_it_had_acknowledged()
    {
        using var cluster = Ready(1);
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        var old = FailSync(cluster, cluster[1], isMarked: true);

        cluster.RunUntil(
            () => cluster[1].Partition() != old && cluster[1].Partition().Status.CanServe,
            5000,
            "serves again"
        );

        Assert.InRange(cluster[1].Partition().Status.HighWatermark.Value, 5, 6);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_replica_that_acknowledged_from_memory_is_suspect_until_its_leader_confirms_that_nothing_is_missing()
    {
        using var cluster = Ready(3, new PartitionSettings { SyncsBeforeAck = false });
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        var old = cluster[3].Partition();
        cluster[3].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        cluster.RunUntil(() => old.Status.Health == ReplicaHealth.Failed, 120_000, "failed in the background");
        cluster.CutBoth(1, 3);
        cluster.CutBoth(2, 3);

        cluster.RunUntil(() => cluster[3].Partition() != old, 5000, "opened anew");
        Assert.True(cluster[3].Partition().IsRefilling);
        cluster.Run(200);
        cluster[3].Kill();
        cluster[3].Start();
        Assert.True(cluster[3].Partition().IsRefilling); // a restart does not clear the state
        cluster.Heal();
        cluster.RunUntil(() => !cluster[3].Partition().IsRefilling, 5000, "trusted again");
    }

    [Fact]
    public void A_replica_that_acknowledged_from_memory_stays_suspect_across_a_restart_after_a_failed_fsync()
    {
        using var cluster = Ready(3, new PartitionSettings { SyncsBeforeAck = false });
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster[3].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        cluster.RunUntil(
            () => cluster[3].Partition().Status.Health == ReplicaHealth.Failed,
            120_000,
            "failed in the background"
        );

        cluster[3].Kill();
        cluster[3].Start();

        Assert.True(cluster[3].Partition().Replica.Node.IsSuspect);
        cluster.RunUntil(() => !cluster[3].Partition().Replica.Node.IsSuspect, 20_000, "trusted again");
    }

    /// <summary>
    /// The failed-fsync marker is the evidence that the replica is suspect. Reopening the log deletes the marker, and
    /// the process may crash right after.
    /// </summary>
    [Fact]
    public void The_suspect_flag_is_persisted_before_the_failed_fsync_marker_is_deleted()
    {
        using var cluster = Ready(3, new PartitionSettings { SyncsBeforeAck = false });
        for (var i = 0; i < 5; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        var disk = cluster[3].Disk;
        string? mark = null;
        SimulatedDisk? left = null;
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        disk.BeforeChange = (operation, path) =>
        {
            if (mark is not null)
                left ??= disk.Clone();
            if (operation == DiskOperation.Delete && path.EndsWith(".log.sync-failed", StringComparison.Ordinal))
                mark = path;
        };
        cluster.RunUntil(() => left is not null, 120_000, "opened anew after a failure in the background");
        disk.BeforeChange = null;
        cluster[3].Kill();
        left!.DeleteFile(mark!);
        left.SyncDirectory(DiskPath.DirectoryOf(mark!));

        cluster[3].Restore(left);
        cluster[3].Start();

        Assert.True(cluster[3].Partition().Replica.Node.IsSuspect);
    }

    [Fact]
    public void A_reopened_replica_waits_until_its_pending_term_is_durable()
    {
        using var cluster = Ready(3, new PartitionSettings { SyncsBeforeAck = false });
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        var old = cluster[3].Partition();
        var written = old.Replica.Store.AckableIndex;
        cluster[3]
            .Disk.Inject(
                new SimulatedFault(DiskOperation.Write, "state.journal", Times: int.MaxValue)
                {
                    Failure = DiskFailure.Full,
                }
            );
        cluster[3].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        cluster[1].Partition().TransferLeadershipAsync(new NodeId(2));
        cluster.RunUntil(() => cluster.Leader() == cluster[2], 2000, "handed over");

        cluster.RunUntil(() => cluster[3].Partition() != old, 120_000, "opened anew");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(2000);
        Assert.Equal(written, cluster[3].Partition().Replica.Store.AckableIndex);

        cluster[3].Disk.HealFaults();
        cluster.RunUntil(
            () => cluster[3].Partition().Replica.Store.AckableIndex == cluster[2].Partition().Replica.Store.LastIndex,
            5000,
            "has caught up"
        );
    }

    [Fact]
    public void Updates_to_a_stopped_replica_reach_its_replacement()
    {
        using var cluster = Ready(3);
        var old = FailSync(cluster, cluster[2], isMarked: true);
        old.PreferLeader(new NodeId(2));
        old.SetTarget([cluster[1].Member, cluster[2].Member]);

        cluster.RunUntil(() => cluster[2].Partition() != old, 5000, "opened anew");
        Assert.Equal(new NodeId(2), cluster[2].Partition().Replica.Handover.Preferred);
        cluster.Run(500);
        cluster[1].Partition().TransferLeadershipAsync(new NodeId(2));

        cluster.RunUntil(
            () => cluster.Leader() == cluster[2] && cluster[2].Partition().Replica.Node.Configuration.Voters.Count == 2,
            5000,
            "moved"
        );
    }

    [Fact]
    public void A_quiesced_replica_that_fails_wakes_its_leader()
    {
        using var cluster = Ready(3, new PartitionSettings { SyncsBeforeAck = false });
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster[3].Flushes = false;
        cluster[3].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log", Times: int.MaxValue));
        cluster.RunUntil(() => cluster.Nodes.All(static n => n.Host!.QuiescedCount == 1), 8000, "quiesced");

        cluster[3].Flushes = true;
        cluster.RunUntil(
            () => cluster[3].Partition().Status.Health == ReplicaHealth.Failed,
            120_000,
            "failed in the background"
        );

        cluster.RunUntil(() => cluster.Leader()!.Host!.QuiescedCount == 0, 300, "awake");
    }

    [Fact]
    public void A_failing_disk_is_retried_with_backoff()
    {
        using var cluster = Ready(3);
        cluster[3].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log", Times: int.MaxValue));
        cluster.Produce();
        cluster.Run(60_000);
        Assert.InRange(cluster[3].Disk.Counters.FailedSyncs, 4, 7);
        Assert.Equal(ReplicaHealth.Failed, cluster[3].Partition().Status.Health);

        cluster[3].Disk.HealFaults();
        cluster.RunUntil(() => cluster[3].Partition().Status.Health == ReplicaHealth.Healthy, 70_000, "healthy");
    }

    private static ReplicationTestCluster Ready(int nodes, PartitionSettings? settings = null)
    {
        var cluster = new ReplicationTestCluster(nodes, Caring);
        cluster.Run(300);
        cluster.Open(settings: settings);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        return cluster;
    }

    /// <summary>
    /// Fails the log's next fsync, for a batch that ends in its own sector. Optionally, writing the failed-fsync marker
    /// fails too.
    /// </summary>
    private static Partition FailSync(ReplicationTestCluster cluster, TestNode node, bool isMarked)
    {
        var partition = node.Partition();
        if (!isMarked)
            node.Disk.Inject(new SimulatedFault(DiskOperation.Open, ".sync-failed"));
        node.Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        cluster
            .Leader()!
            .Partition()
            .Produce(cluster.Batch(valueBytes: 1000), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        cluster.Settle();
        Assert.Equal(
            (ReplicaHealth.Failed, false, NodeId.None),
            (partition.Status.Health, partition.Status.IsLeader, partition.Status.Leader)
        );
        return partition;
    }
}
