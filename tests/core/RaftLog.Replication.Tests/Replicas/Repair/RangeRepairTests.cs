using RaftLog.Raft;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Brokers;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using static RaftLog.Replication.Tests.Brokers.RefillTests;
using static RaftLog.Replication.Tests.Replicas.Repair.Corruption;

namespace RaftLog.Replication.Tests.Replicas.Repair;

/// <summary>Corrupt ranges are fetched from other replicas, without replacing the whole log (ADR 0029).</summary>
public sealed class RangeRepairTests : IDisposable
{
    private const int Batches = 80;

    private readonly ReplicationTestCluster _cluster = new(
        options: new ReplicationOptions { MaintenanceInterval = TimeSpan.FromSeconds(1) }
    );

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("payload")]
    [InlineData("entry header")]
    [InlineData("zeroed sector")]
    [InlineData("unreadable sector")]
    [InlineData("segment header")]
    [InlineData("end of segment")]
    [InlineData("whole segment")]
    public void Each_kind_of_corruption_is_repaired_in_place(string kind)
    {
        OpenAndFill();
        var node = _cluster[3];
        node.Kill(isNoticed: true);
        var (path, position, _) = Locate(node.Disk, FolderOf(node), 30);
        switch (kind)
        {
            case "payload":
                node.Disk.FlipBit(path, position + 200, 1);
                break;
            case "entry header":
                node.Disk.FlipBit(path, position + 13, 1);
                break;
            case "zeroed sector":
                node.Disk.ZeroSector(path, position / 512);
                break;
            case "unreadable sector":
                node.Disk.LoseSector(path, position / 512);
                break;
            case "segment header":
                node.Disk.FlipBit(path, 50, 1);
                break;
            case "whole segment":
                node.Disk.DeleteFile(path);
                break;
            default:
                using (var file = node.Disk.Open(path, DiskOpenMode.ReadWrite))
                    file.SetLength(position + 70);
                break;
        }

        node.Start();
        Scrub(node);

        AllHeal();
        node.Kill(mode: CrashMode.LosingAllUnsynced);
        node.Start();
        Assert.Null(node.Partition().Corruption);
        AllHeal();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void A_fetch_starts_the_repair_of_a_segment_file_that_was_deleted(int offset)
    {
        OpenAndFill();
        var leader = _cluster[1];
        leader.Partition().ReadFromDisk(new Offset(55), 1, atLeastOne: true, onlyStable: false).Batches!.Dispose();
        leader.Disk.DeleteFile(Locate(leader.Disk, FolderOf(leader), offset).Path);

        var read = leader.Partition().ReadFromDisk(new Offset(offset), 1, atLeastOne: true, onlyStable: false);

        Assert.Equal(ReadStatus.StorageError, read.Status);
        _cluster.Run(100);
        AllHeal();
        leader.Kill(mode: CrashMode.LosingAllUnsynced);
        leader.Start();
        Assert.Null(leader.Partition().Corruption);
        AllHeal();
    }

    /// <summary>Each replica holds the only intact copy of a record that the other needs.</summary>
    [Theory]
    [InlineData(10, 11)]
    [InlineData(10, 40)]
    [InlineData(Batches - 4, Batches - 3)]
    public void Two_replicas_with_a_witness_repair_each_other(int first, int second)
    {
        _cluster.OpenWithWitness(settings: new PartitionSettings { SegmentBytes = 8192 });
        WaitAndFill();
        Corrupt(1, first);
        Corrupt(2, second);

        Scrub(_cluster[1]);
        Scrub(_cluster[2]);

        AllHeal(1, 2);
    }

    [Fact]
    public void A_leader_without_a_successor_fetches_the_entry_that_a_new_replica_needs()
    {
        OpenAndFill();
        foreach (var node in _cluster.Nodes)
            node.Kill(isNoticed: true);
        Corrupt(1, 10);
        Corrupt(2, 40);
        _cluster[3].Disk.DeleteDirectory(FolderOf(_cluster[3]));
        foreach (var node in _cluster.Nodes)
            node.Start();

        _cluster.RunUntil(() => IsWhole(_cluster[3]), 15_000, "the third replica is full");

        Scrub(_cluster[1]);
        Scrub(_cluster[2]);
        AllHeal();
    }

    [Fact]
    public void One_range_is_put_together_from_two_replicas()
    {
        OpenAndFill();
        var (path, position, _) = Locate(_cluster[1].Disk, FolderOf(_cluster[1]), 10);
        foreach (var node in _cluster.Nodes)
            node.Kill(isNoticed: true);
        using (var file = _cluster[1].Disk.Open(path, DiskOpenMode.ReadWrite))
            file.Write(new byte[1500], position);
        Corrupt(2, 11);
        Corrupt(3, 12);
        foreach (var node in _cluster.Nodes)
            node.Start();

        foreach (var node in _cluster.Nodes)
            Scrub(node);

        AllHeal();
    }

    [Fact]
    public void Only_the_entries_that_no_replica_has_are_lost_and_discarded()
    {
        OpenAndFill();
        for (var offset = 15; offset >= 10; offset--)
            Corrupt(1, offset);
        foreach (var id in (int[])[2, 3])
        {
            Corrupt(id, 13);
            Corrupt(id, 10);
        }

        foreach (var node in _cluster.Nodes)
            Scrub(node);
        var first = _cluster[1].Partition();

        // The second lost entry is detected only when copying reaches it.
        for (var round = 0; first.Corruption is not null; round++)
        {
            Assert.InRange(round, 0, 1);
            _cluster.Run(3000);
            var lost = _cluster
                .Await(first.DescribeCorruptionAsync())
                .Where(static range => range.Status == CorruptRangeStatus.Lost)
                .ToList();
            Assert.All(lost, static range =>
                Assert.True((range.FirstOffset.Value, range.EndOffset.Value) is (10, 11) or (13, 14))
            );
            _cluster.Await(first.DiscardCorruptAsync(lost));
        }

        AllHeal();
        Assert.Equal(
            [10, 13],
            Enumerable
                .Range(0, Batches)
                .Select(static each => (long)each)
                .Except(Broker.ReadAll(_cluster.Leader()!.Partition()))
        );
    }

    [Fact]
    public void Corruption_in_entries_that_the_others_have_deleted_ends_with_a_refill()
    {
        OpenAndFill();
        var node = _cluster[3];
        foreach (var id in (int[])[1, 2])
        {
            var replica = _cluster[id].Partition().Replica;
            replica.Pump.Post(() => replica.Store.TrimTo(replica.Store.SegmentBoundaries[1].FirstIndex));
        }

        Corrupt(3, 10);
        Scrub(node);

        _cluster.RunUntil(
            () => IsWhole(node) && node.Partition().Status.HighWatermark.Value == Batches,
            10_000,
            "the refill"
        );
        Assert.Empty(Find(node.Partition().Replica.Store));
    }

    [Fact]
    public void A_repair_waits_for_the_replica_that_has_the_entry_and_nothing_can_be_discarded_meanwhile()
    {
        OpenAndFill();
        _cluster[3].Kill(isNoticed: true);
        Corrupt(1, 10);
        Corrupt(2, 10);
        Scrub(_cluster[1]);
        _cluster.Run(6000);

        var range = Assert.Single(_cluster.Await(_cluster[1].Partition().DescribeCorruptionAsync()));
        Assert.Equal(
            (10, 11, CorruptRangeStatus.AwaitingReplicas),
            (range.FirstOffset.Value, range.EndOffset.Value, range.Status)
        );
        Assert.Equal([new NodeId(3)], range.AwaitedBrokers);
        Assert.Equal(DiscardOutcome.NotLost, _cluster.Await(_cluster[1].Partition().DiscardCorruptAsync([range])));

        _cluster[3].Start();
        Scrub(_cluster[2]);
        AllHeal();
    }

    [Theory]
    [InlineData(10)]
    [InlineData(Batches - 3)]
    public void A_range_that_is_corrupt_everywhere_is_discarded_by_the_leader_and_the_followers_copy_the_gap(int offset)
    {
        OpenAndFill();
        for (var id = 1; id <= 3; id++)
            Corrupt(id, offset);
        foreach (var node in _cluster.Nodes)
            Scrub(node);
        _cluster.Run(3000);
        var leader = _cluster.Leader()!.Partition();
        Assert.Equal(ReadStatus.Corrupt, leader.ReadFromDisk(new Offset(offset), 1, true, false).Status);
        var range = Assert.Single(_cluster.Await(leader.DescribeCorruptionAsync()));
        Assert.Equal(
            DiscardOutcome.NotLost,
            _cluster.Await(leader.DiscardCorruptAsync([range with { EndOffset = range.EndOffset + 1 }]))
        );

        Assert.Equal(DiscardOutcome.Discarded, _cluster.Await(leader.DiscardCorruptAsync([range])));

        foreach (var node in _cluster.Nodes)
            node.Kill(mode: CrashMode.LosingAllUnsynced);
        foreach (var node in _cluster.Nodes)
            node.Start();
        foreach (var node in _cluster.Nodes)
            Scrub(node);
        AllHeal();
        Assert.Equal(
            Enumerable.Range(0, Batches + 1).Where(each => each != offset).Select(static each => (long)each),
            Broker.ReadAll(_cluster.Leader()!.Partition())
        );
    }

    [Fact]
    public void New_replicas_of_the_only_copy_are_filled_once_its_corrupt_range_is_discarded()
    {
        _cluster.Open(settings: new PartitionSettings { SegmentBytes = 8192 }, nodes: 1);
        WaitAndFill();
        _cluster[1].Kill();
        Corrupt(1, 10);
        _cluster[1].Start();
        _cluster.OpenOn(2);
        _cluster.RunUntil(() => _cluster[1].Partition().Status.CanServe, 3000, "a leader");
        _ = _cluster[1]
            .Partition()
            .ChangeConfigurationAsync(new RaftConfigurationChange { AddLearners = [_cluster[2].Member] });
        _cluster.Run(3000);

        Assert.Equal(
            DiscardOutcome.Discarded,
            _cluster.Await(
                _cluster[1]
                    .Partition()
                    .DiscardCorruptAsync(_cluster.Await(_cluster[1].Partition().DescribeCorruptionAsync()))
            )
        );

        _cluster.RunUntil(
            () => _cluster[2].Partition().Status.HighWatermark.Value == Batches,
            5000,
            "the learner is full"
        );
    }

    [Fact]
    public void A_quarantined_log_supplies_the_entry_that_its_leader_cannot_read()
    {
        _cluster.OpenWithWitness(settings: new PartitionSettings { SegmentBytes = 8192 });
        WaitAndFill();
        foreach (var id in (int[])[1, 2])
            _cluster[id].Kill(isNoticed: true);
        Corrupt(1, 10);
        var folder = FolderOf(_cluster[2]);
        _cluster[2].Disk.CreateDirectory(DataDirectory.QuarantineDirectory);
        _cluster[2].Disk.Rename(folder, $"{DataDirectory.QuarantineDirectory}/{folder}.0");
        foreach (var id in (int[])[1, 2])
            _cluster[id].Start();

        _cluster.RunUntil(() => IsWhole(_cluster[1]) && IsWhole(_cluster[2]), 15_000, "both are full");

        Assert.Empty(Find(_cluster[1].Partition().Replica.Store));
        Assert.Equal(Batches, _cluster[2].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_stale_replica_does_not_supply_another_entry_of_the_same_index()
    {
        OpenAndFill();
        _cluster.CutBoth(1, 2);
        _cluster.CutBoth(1, 3);
        for (var i = 0; i < 4; i++)
            _cluster[1].Partition().Produce(_cluster.Batch(valueBytes: 7), AckLevel.None, null, 0);
        _cluster.RunUntil(
            () => _cluster.Leader() is { } leader && leader != _cluster[1] && leader.Partition().Status.CanServe,
            4000,
            "another leader"
        );

        // The new leader's first entry has no offset. A batch of two records aligns the offsets of both logs again, so
        // that only the term tells their next entries apart.
        _cluster.Leader()!.Partition().Produce(_cluster.Batch(records: 2), AckLevel.None, null, 0);
        Fill(_cluster, 10);
        _cluster[3].Kill(isNoticed: true);
        Corrupt(2, Batches + 2);

        // The stale replica is seen alive and receives the request, but no message that would truncate its log.
        _cluster.Heal();
        _cluster.Cut(2, 1);
        _cluster.Run(3000);
        _cluster.Heal();
        Scrub(_cluster[2]);
        _cluster.Settle();

        Assert.Contains(nameof(RaftMessageKind.RepairResponse), _cluster.Traffic.Keys);
        var range = Assert.Single(_cluster.Await(_cluster[2].Partition().DescribeCorruptionAsync()));
        Assert.Equal(CorruptRangeStatus.AwaitingReplicas, range.Status);
        _cluster[3].Start();
        AllHeal();
    }

    /// <summary>Replay at startup skips the corrupt batch, and so misses its transaction.</summary>
    [Fact]
    public void A_repaired_batch_of_an_aborted_transaction_stays_aborted()
    {
        OpenAndFill();
        var steps = new TransactionSteps(_cluster[1].Partition(), _cluster.Settle);
        steps.Write(7, 0);
        steps.End(7, commits: false);
        Fill(_cluster, 3);
        _cluster.Run(500);
        var node = _cluster[3];
        node.Kill(isNoticed: true);
        Corrupt(3, Batches);

        // The incomplete state gets into a snapshot, and the broker restarts once more, before any other replica is
        // reachable.
        _cluster.CutBoth(3, 1);
        _cluster.CutBoth(3, 2);
        node.Start();
        node.Partition().Replica.Pump.Post(node.Partition().Replica.Roll);
        _cluster.Run(100);
        node.Kill();
        node.Start();
        _cluster.Heal();
        AllHeal();

        for (var starts = 0; starts < 2; starts++)
        {
            _cluster.Run(1000);
            Assert.Equal(
                7,
                Assert.Single(node.Partition().AbortedBetween(Offset.Zero, new Offset(Batches + 2))).ProducerId
            );
            node.Kill(mode: CrashMode.LosingAllUnsynced);
            node.Start();
        }
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public void A_power_cut_at_any_step_of_a_repair_loses_nothing()
    {
        OpenAndFill();
        var node = _cluster[3];
        node.Kill(isNoticed: true);
        Corrupt(3, Batches - 3);
        var corrupt = node.Disk;
        var isThrough = false;
        for (var changes = 0; !isThrough; changes++)
        {
            var disk = corrupt.Clone();
            node.Restore(disk);
            node.Start();
            var left = changes;
            disk.BeforeChange = (_, _) => disk.IsDown |= left-- == 0;
            _cluster.RunUntil(() => disk.IsDown || IsWhole(node), 5000, "the repair or the power cut");
            isThrough = !disk.IsDown;
            node.Kill(mode: CrashMode.LosingAllUnsynced);
            (disk.BeforeChange, disk.IsDown) = (null, false);

            node.Start();
            Scrub(node);
            _cluster.RunUntil(() => IsWhole(node), 5000, $"the repair after a power cut at change {changes}");
            Assert.Empty(Find(node.Partition().Replica.Store));
            Assert.Equal(Batches, node.Partition().Status.LogEndOffset.Value);
            Assert.Empty(node.Disk.ListDirectories(DataDirectory.QuarantineDirectory));
            node.Kill();
        }
    }

    [Fact]
    public void A_repair_succeeds_although_each_response_takes_seconds()
    {
        OpenAndFill();
        Corrupt(3, 10);
        _cluster.Delayed = (nameof(RaftMessageKind.RepairResponse), TimeSpan.FromSeconds(3));

        Scrub(_cluster[3]);
        _cluster.Run(100);

        AllHeal();
    }

    [Fact]
    public void A_full_disk_postpones_the_repair()
    {
        OpenAndFill();
        var node = _cluster[3];
        Corrupt(3, 10);
        node.Disk.Inject(
            new SimulatedFault(DiskOperation.Write, ".swap", Times: int.MaxValue) { Failure = DiskFailure.Full }
        );
        Scrub(node);
        _cluster.Run(3000);
        Assert.NotNull(node.Partition().Corruption);
        Assert.Equal(ReplicaHealth.Healthy, node.Partition().Status.Health);

        node.Disk.HealFaults();

        AllHeal();
    }

    private void OpenAndFill()
    {
        _cluster.Open(settings: new PartitionSettings { SegmentBytes = 8192 });
        WaitAndFill();
    }

    private void WaitAndFill()
    {
        _cluster.RunUntil(() => _cluster[1].Partition().Status.CanServe, 3000, "a leader");
        for (var i = 0; i < Batches; i++)
            Assert.Equal(ProduceStatus.Ok, _cluster.Produce(valueBytes: 200).Status);

        // The new processes have nothing in their caches.
        _cluster.Run(300);
        var up = _cluster.Nodes.Where(static node => node.Has(0)).ToList();
        foreach (var node in up)
            node.Kill();
        foreach (var node in up)
            node.Start();
        _cluster.RunUntil(() => _cluster.Leader()?.Partition().Status.CanServe == true, 5000, "a leader again");
        _ = _cluster.Leader()!.Partition().TransferLeadershipAsync(new NodeId(1));
        _cluster.RunUntil(() => _cluster[1].Partition().Status.CanServe, 5000, "the first leads");
        _cluster.Run(100);
    }

    private void Corrupt(int node, long offset) => FlipBatch(_cluster[node].Disk, FolderOf(_cluster[node]), offset);

    /// <summary>
    /// Waits until the replicas have no corruption, accept a write and have equal entries, with no log in quarantine.
    /// </summary>
    private void AllHeal(params int[] ids)
    {
        var nodes = _cluster.Nodes.Where(node => ids.Length == 0 || ids.Contains(node.Id.Value)).ToList();
        _cluster.RunUntil(() => nodes.TrueForAll(IsWhole), 40_000, "the repair");
        _cluster.Run(2000);
        Assert.Equal(ProduceStatus.Ok, _cluster.Produce().Status);
        _cluster.Run(300);
        Assert.All(nodes, static node => Assert.Empty(Find(node.Partition().Replica.Store)));
        Assert.All(nodes, static node => Assert.Empty(node.Disk.ListDirectories(DataDirectory.QuarantineDirectory)));
        AssertEqualLogs(nodes);
    }
}
