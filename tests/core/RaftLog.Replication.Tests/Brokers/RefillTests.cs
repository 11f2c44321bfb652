using System.Buffers.Binary;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Replicas.Repair;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// Replicas with a lost or corrupt log become complete again. A refilling replica does not count towards a majority.
/// </summary>
public sealed class RefillTests
{
    private static readonly PartitionSettings SmallSegments = new() { SegmentBytes = 8192 };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_found_corrupt_or_missing_at_a_start_is_complete_again_soon(bool isMissing)
    {
        using var cluster = Ready();
        Fill(cluster, 60);
        cluster.Run(2000);
        cluster.Run(100);
        cluster[3].Kill(isNoticed: true);
        if (isMissing)
            cluster[3].Disk.DeleteDirectory(FolderOf(cluster[3]));
        else
            Damage(cluster[3]);

        cluster[3].Start();
        Assert.Equal(isMissing, cluster[3].Partition().IsRefilling);
        Assert.Equal(ReplicaHealth.Healthy, cluster[3].Partition().Status.Health);
        Corruption.Scrub(cluster[3]);
        cluster.RunUntil(() => IsWhole(cluster[3]), 3000, "complete");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);
        Assert.Equal(61, cluster[3].Partition().Status.HighWatermark.Value);
        AssertEqualLogs(cluster);
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void Data_written_by_a_later_release_is_left_untouched()
    {
        using var cluster = Ready();
        Fill(cluster, 5);
        cluster[3].Kill(isNoticed: true);
        var path = $"{FolderOf(cluster[3])}/00000000000000000001.log";
        using (var file = cluster[3].Disk.Open(path, DiskOpenMode.ReadWrite))
        {
            var header = new byte[128];
            file.Read(header, 0);
            header[12] = byte.MaxValue;
            BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(8), Crc32C.Compute(header.AsSpan(12)));
            file.Write(header, 0);
        }

        cluster[3].Start();
        cluster.Run(2000);

        Assert.Equal(ReplicaHealth.Damaged, cluster[3].Partition().Status.Health);
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
        Assert.True(cluster[3].Disk.FileExists(path));
    }

    [Fact]
    public void A_refilled_replica_stays_healthy_after_a_restart()
    {
        using var cluster = Ready();
        Fill(cluster, 30);
        RequireRefill(cluster[3]);
        cluster.RunUntil(() => IsWhole(cluster[3]), 4000, "refilled");
        cluster.Run(200);

        cluster[3].Kill(isNoticed: true);
        cluster[3].Start();
        Assert.False(cluster[3].Partition().IsRefilling);
        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader() is not null, 4000, "a leader of two");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_refilling_vote_elects_no_candidate_that_may_lack_acknowledged_entries()
    {
        using var cluster = Ready();
        cluster.CutBoth(1, 2);
        cluster.CutBoth(3, 2);
        Fill(cluster, 10); // Held by 1 and 3.
        cluster[3].Kill();
        cluster[3].Disk.DeleteDirectory(FolderOf(cluster[3]));
        cluster[1].Kill();
        cluster.Heal();

        cluster[3].Start();
        cluster.Run(10_000);
        Assert.Null(cluster.Leader());
        Assert.True(cluster[3].Partition().IsRefilling);

        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader() is not null, 4000, "a leader");
        cluster.Run(1000);
        Assert.Equal(10, cluster.Leader()!.Partition().Status.HighWatermark.Value);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void Corruption_found_by_a_read_while_the_broker_runs_is_repaired_without_a_restart()
    {
        using var cluster = Ready();
        Fill(cluster, 80);
        cluster.Run(100);
        var old = cluster[1].Partition();
        Damage(cluster[1]);

        var read = old.ReadFromDisk(default, 1 << 20, true, false);
        read.Batches?.Dispose();
        Assert.Equal(ReadStatus.StorageError, read.Status);
        cluster.RunUntil(() => IsWhole(cluster[1]), 3000, "repaired");

        Assert.Equal(ReadStatus.Ok, cluster.Leader()!.Partition().ReadFromDisk(default, 1, true, false).Status);
        Assert.Same(old, cluster[1].Partition());
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_failed_quarantine_of_a_corrupt_replica_is_retried()
    {
        using var cluster = Ready(new ReplicationOptions { MaintenanceInterval = TimeSpan.FromSeconds(1) });
        Fill(cluster, 80);
        cluster.Run(100);
        var old = cluster[1].Partition();
        cluster[1].Disk.Inject(new SimulatedFault(DiskOperation.Rename, "orders-0", Times: int.MaxValue));

        RequireRefill(cluster[1]);
        cluster.Run(2500);
        Assert.Same(old, cluster[1].Partition());
        Assert.Equal(ReplicaHealth.Damaged, old.Status.Health);

        cluster[1].Disk.HealFaults();
        cluster.RunUntil(() => cluster[1].Partition() != old && IsWhole(cluster[1]), 5000, "refilled");
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_leader_that_cannot_read_what_a_follower_lacks_fetches_it_from_the_other_follower()
    {
        using var cluster = Ready();
        cluster[3].Kill(isNoticed: true);
        Fill(cluster, 80);
        foreach (var id in (int[])[1, 2])
        {
            // A restart clears the log cache.
            cluster[id].Kill(isNoticed: true);
            cluster[id].Start();
        }

        cluster.RunUntil(() => cluster.Leader() is not null, 6000, "a leader");
        var rotten = cluster.Leader()!;
        Damage(rotten);

        cluster[3].Start();
        cluster.RunUntil(
            () => IsWhole(rotten) && cluster[3].Partition().Status.HighWatermark.Value == 80,
            6000,
            "all are full"
        );

        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_leader_that_caught_up_from_a_snapshot_can_send_snapshots()
    {
        using var cluster = Ready();
        cluster[3].Kill(isNoticed: true);
        Fill(cluster, 120);
        cluster.Leader()!.Partition().TrimAsync(cluster.Leader()!.Partition().Status.HighWatermark);
        cluster.Run(500);
        cluster[3].Start();
        cluster.RunUntil(() => cluster[3].Partition().Status.HighWatermark.Value == 120, 4000, "brought up");
        Assert.True(cluster[3].Partition().Replica.Store.FirstIndex.Value > 1);

        cluster.Leader()!.Partition().TransferLeadershipAsync(new NodeId(3));
        cluster.RunUntil(() => cluster.Leader() == cluster[3], 2000, "handed over");
        cluster[2].Kill(isNoticed: true);
        cluster[2].Disk.DeleteDirectory(FolderOf(cluster[2]));
        cluster[2].Start();
        cluster.RunUntil(() => !cluster[2].Partition().IsRefilling, 4000, "refilled");

        cluster.Run(500);
        Assert.Equal(cluster[3], cluster.Leader());
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_leader_that_lost_a_needed_snapshot_reports_it_and_is_replaced()
    {
        using var cluster = Ready();
        cluster[3].Kill(isNoticed: true);
        Fill(cluster, 120);
        var rotten = cluster.Nodes.First(n => n.IsUp && n != cluster.Leader());
        cluster.Leader()!.Partition().TrimAsync(cluster.Leader()!.Partition().Status.HighWatermark);
        cluster.Run(500);
        var folder = FolderOf(rotten);
        var snapshot = rotten
            .Disk.ListFiles(folder)
            .Where(f => f.EndsWith(".snapshot", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)
            .First();
        rotten.Disk.FlipBit($"{folder}/{snapshot}", 60, 3);
        cluster.Leader()!.Partition().TransferLeadershipAsync(rotten.Id);
        cluster.RunUntil(() => cluster.Leader() == rotten, 2000, "handed over");

        cluster[3].Start();
        cluster.RunUntil(() => cluster.Leader() is { } leader && leader != rotten, 6000, "another leader");
        cluster.RunUntil(
            () => IsWhole(rotten) && cluster[3].Partition().Status.HighWatermark.Value == 120,
            6000,
            "all are full"
        );

        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_damaged_replica_votes_and_counts_as_long_as_the_others_are_no_majority_that_lives()
    {
        using var cluster = Ready();
        Fill(cluster, 60);
        cluster.Run(500);
        cluster[2].Kill(isNoticed: true);
        cluster[1].Kill(isNoticed: true);

        cluster[1].Start();
        RequireRefill(cluster[1]);
        cluster.RunUntil(
            () => cluster.Leader()?.Partition().Status.CanServe == true,
            6000,
            "a leader with the damaged replica's vote"
        );
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(3000);
        Assert.Equal((cluster[3], ReplicaHealth.Healthy), (cluster.Leader(), cluster[1].Partition().Status.Health));
        Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));

        cluster[2].Start();
        cluster.RunUntil(() => IsWhole(cluster[1]), 6000, "refilled");
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_corrupt_replicas_are_quarantined_and_refilled_one_at_a_time(bool isFoundAtStart)
    {
        using var cluster = Ready();
        Fill(cluster, 80);
        cluster.Run(500);
        TestNode[] rotten = [.. cluster.Nodes.Where(node => node != cluster.Leader())];
        if (isFoundAtStart)
            Array.ForEach(rotten, static node => node.Kill(isNoticed: true));
        foreach (var node in rotten)
        {
            if (isFoundAtStart)
                node.Start();
            RequireRefill(node);
        }

        cluster.RunUntil(
            () =>
            {
                Assert.True(
                    rotten.Count(static node => node.Partition().IsRefilling) < 2,
                    "two logs are set aside, and one copy is left"
                );
                return rotten.All(IsWhole);
            },
            30_000,
            "both are refilled"
        );

        cluster.Run(500);
        AssertEqualLogs(cluster);
        Assert.All(rotten, static node => Assert.Single(node.Disk.ListDirectories(DataDirectory.QuarantineDirectory)));
    }

    [Fact]
    public void A_corrupt_replica_keeps_its_log_while_the_others_have_not_synced_what_it_has()
    {
        using var cluster = Ready();
        Fill(cluster, 60);
        cluster.Run(500);
        var (leader, rotten) = (cluster.Leader()!, cluster.Nodes.First(node => node != cluster.Leader()));
        leader.Flushes = false;
        Fill(cluster, 20); // held by the others
        RequireRefill(rotten);
        cluster.Run(3000);
        Assert.NotNull(rotten.Partition().Corruption);
        Assert.False(rotten.Partition().IsRefilling);

        leader.Flushes = true;
        cluster.RunUntil(() => IsWhole(rotten), 30_000, "refilled");
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_of_two_replicas_is_repaired_from_the_other(bool isFoundByReader)
    {
        using var cluster = new ReplicationTestCluster(nodes: 2);
        cluster.Open(settings: SmallSegments);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 60);
        cluster.Run(500);
        if (!isFoundByReader)
            cluster[1].Kill(isNoticed: true);
        Damage(cluster[1]);
        if (isFoundByReader)
            Assert.Equal(ReadStatus.StorageError, cluster[1].Partition().ReadFromDisk(default, 1, true, false).Status);
        else
            cluster[1].Start();

        cluster.RunUntil(
            () => IsWhole(cluster[1]) && cluster.Leader()?.Partition().Status.CanServe == true,
            6000,
            "repaired"
        );
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(3000);

        Assert.Equal(61, cluster[1].Partition().Status.HighWatermark.Value);
        Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void One_of_two_replicas_with_a_lost_tail_elects_the_other_and_is_refilled()
    {
        using var cluster = new ReplicationTestCluster(nodes: 2);
        cluster.Open(settings: new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 60);
        cluster.Run(500);
        cluster[1].Checkpoint!.Write(cluster[1].Host!.Checkpoints.Positions(), clean: false);
        foreach (var node in cluster.Nodes)
            node.Kill(isNoticed: true);
        using (
            var file = cluster[1].Disk.Open($"{FolderOf(cluster[1])}/00000000000000000001.log", DiskOpenMode.ReadWrite)
        )
            file.SetLength(5000);

        foreach (var node in cluster.Nodes)
            node.Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");

        Assert.Equal((cluster[2], 60L), (cluster.Leader(), cluster[2].Partition().Status.HighWatermark.Value));
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.RunUntil(() => IsWhole(cluster[1]), 3000, "trusted again");
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Theory]
    [InlineData(CrashMode.KeepingAll)]
    [InlineData(CrashMode.LosingAllUnsynced)]
    public void One_of_two_replicas_with_a_lost_tail_stays_suspect_after_any_interrupted_start(CrashMode mode)
    {
        using var cluster = new ReplicationTestCluster(nodes: 2);
        cluster.Open(settings: new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 60);
        cluster.Run(500);
        var node = cluster[1];
        node.Checkpoint!.Write(node.Host!.Checkpoints.Positions(), clean: false);
        node.Kill();
        using (var file = node.Disk.Open($"{FolderOf(node)}/00000000000000000001.log", DiskOpenMode.ReadWrite))
        {
            file.SetLength(5000);
            file.SyncData();
        }

        var corrupt = node.Disk;
        var isThrough = false;
        for (var changes = 0; !isThrough; changes++)
        {
            var disk = corrupt.Clone();
            node.Restore(disk);
            var left = changes;
            disk.BeforeChange = (_, _) => disk.IsDown |= left-- == 0;
            isThrough = Record.Exception(() => node.Start()) is null && !disk.IsDown;
            node.Kill(mode: mode);
            (disk.BeforeChange, disk.IsDown) = (null, false);

            node.Start();
            Assert.True(
                node.Partition().Replica.Node.IsSuspect,
                $"trusted after a start that broke off at change {changes} of the disk"
            );
            node.Kill();
        }
    }

    [Fact]
    public void The_only_voter_keeps_its_log_regardless_of_learners()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(settings: SmallSegments, nodes: 1);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 60);
        cluster[1].Kill(isNoticed: true);
        Damage(cluster[1]);
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "a leader");

        cluster.OpenOn(2);
        cluster.OpenOn(3);
        cluster[1]
            .Partition()
            .ChangeConfigurationAsync(
                new RaftConfigurationChange { AddLearners = [cluster[2].Member, cluster[3].Member] }
            );
        cluster.Run(3000);

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(ReplicaHealth.Healthy, cluster[1].Partition().Status.Health);
        Assert.Equal(ReadStatus.Corrupt, cluster[1].Partition().ReadFromDisk(default, 1, true, false).Status);
        Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
        Assert.True(cluster[2].Partition().Status.LogEndOffset.Value < 60);

        cluster[1].Partition().TrimAsync(new Offset(-1));
        cluster.RunUntil(
            () => cluster[2].Partition().Status.LogEndOffset.Value == 61,
            3000,
            "the learners get past it"
        );
    }

    [Fact]
    public void Each_copy_that_is_set_aside_stays()
    {
        using var cluster = Ready();
        for (var times = 1; times <= 3; times++)
        {
            Fill(cluster, 30);
            cluster.Run(500);
            RequireRefill(cluster[3]);
            cluster.RunUntil(() => IsWhole(cluster[3]), 4000, "refilled");
            cluster.Run(500);

            Assert.Equal(times, cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory).Count);
        }
    }

    [Fact]
    public void A_low_disk_deletes_only_the_quarantined_logs_whose_records_the_others_have()
    {
        using var cluster = Ready();
        var disk = cluster[3].Disk;
        Fill(cluster, 30);
        cluster.Run(500);
        var unproved = $"{DiskPath.NameOf(FolderOf(cluster[3]))}.9";
        disk.CreateDirectory(DiskPath.Combine(DataDirectory.QuarantineDirectory, unproved));
        RequireRefill(cluster[3]);
        cluster.RunUntil(() => IsWhole(cluster[3]), 4000, "refilled");
        Assert.Single(RedundantLog.List(disk));

        (disk.CapacityBytes, disk.ForeignBytes) = (1L << 30, 940L << 20);
        for (var run = 0; run < 2; run++)
        {
            _ = cluster[3].Host?.RunMaintenanceAsync();
            cluster.Run(1000);
        }

        Assert.Equal([unproved], disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    internal static bool IsWhole(TestNode node) =>
        node.Partition() is { IsRefilling: false, Corruption: null } partition
        && partition.Status.Health == ReplicaHealth.Healthy;

    private static ReplicationTestCluster Ready(ReplicationOptions? options = null)
    {
        var cluster = new ReplicationTestCluster(3, options);
        cluster.Run(300);
        cluster.Open(settings: SmallSegments);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        return cluster;
    }

    internal static void Fill(ReplicationTestCluster cluster, int batches)
    {
        var responses = new RecordingProduceObserver();
        for (var i = 0; i < batches; i++)
        {
            cluster.Leader()!.Partition().Produce(cluster.Batch(valueBytes: 200), AckLevel.Quorum, responses, i);
            if (i % 5 == 0)
                cluster.Settle();
        }

        cluster.RunUntil(() => responses.Count == batches, 3000, "filled");
        Assert.All(Enumerable.Range(0, batches), i => Assert.Equal(ProduceStatus.Ok, responses[i].Status));
    }

    internal static string FolderOf(TestNode node) =>
        node.Disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal));

    /// <summary>
    /// Flips a bit in the first third of the active segment, before entries that prove that it was flushed.
    /// </summary>
    private static void Damage(TestNode node)
    {
        var folder = FolderOf(node);
        var files = node
            .Disk.ListFiles(folder)
            .Where(f => f.EndsWith(".log", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        foreach (var file in files)
            node.Disk.FlipBit($"{folder}/{file}", 400, 3);
    }

    /// <summary>Reports corruption that no range repair can fix.</summary>
    private static void RequireRefill(TestNode node)
    {
        var replica = node.Partition().Replica;
        replica.Log.ReportCorruption(
            new LogCorruption(CorruptionKind.BadSnapshot, FolderOf(node), 0, replica.Store.FirstIndex, "planted")
        );
    }

    internal static void AssertEqualLogs(ReplicationTestCluster cluster) => AssertEqualLogs(cluster.Nodes);

    internal static void AssertEqualLogs(IEnumerable<TestNode> nodes)
    {
        var logs = nodes.Select(n => n.Partition().Replica.Store).ToList();
        Assert.All(logs, log => Assert.Equal(logs[0].LastIndex, log.LastIndex));
        var next = logs.Max(log => log.FirstIndex);
        while (next <= logs[0].LastIndex)
        {
            var entries = logs.Select(log => Read(log, next)).ToList();
            Assert.All(entries, e => Assert.Equal(entries[0], e));
            next += 1;
        }
    }

    private static (Term Term, string Bytes) Read(PartitionLog log, LogIndex index)
    {
        using var lease = new EntryLease();
        Assert.Equal(LogReadStatus.Hit, log.ReadEntries(index, index, 1, lease));
        return (lease.Entries[0].Term, Convert.ToHexString(lease.Entries[0].PayloadSpan));
    }
}
