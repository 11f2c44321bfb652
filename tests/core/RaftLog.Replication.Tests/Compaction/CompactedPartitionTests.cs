using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Brokers;
using RaftLog.Replication.Tests.Replicas.Repair;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tests.Compaction;

/// <summary>Three replicas of a compacted partition, on a fake clock.</summary>
public sealed class CompactedPartitionTests : IDisposable
{
    private const int DeleteRetentionMs = 3000;
    private static readonly PartitionSettings Compacted = new()
    {
        DeletesOldSegments = false,
        Compaction = new() { MaxLagMs = 200, DeleteRetentionMs = DeleteRetentionMs },
    };

    private readonly ReplicationTestCluster _cluster = new(
        options: new()
        {
            MaintenanceInterval = TimeSpan.FromMilliseconds(100),
            Cleaner = new() { Interval = TimeSpan.Zero },
            AbortedTransactionsMax = 1,
        }
    );

    private Partition Leader => _cluster.Leader()!.Partition();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void An_idle_partition_keeps_the_latest_of_each_key_and_then_stays_quiesced()
    {
        Open(Compacted);
        Write("a=1 b=1 c=1");
        Write("a=2");
        Write("b=2 a=3");

        AllComeToHold("2:c=1 4:b=2 5:a=3");
        _cluster.RunUntil(() => _cluster.Nodes.All(node => node.Host!.QuiescedCount == 1), 3000, "sleep");
        _cluster.ForgetTraffic();
        _cluster.Run(2 * DeleteRetentionMs);

        Assert.Equal("node heartbeat", Assert.Single(_cluster.Traffic).Key);
        Assert.Equal((0, 6), (Leader.Status.LogStartOffset.Value, Leader.Status.HighWatermark.Value));
    }

    [Fact]
    public void An_expired_tombstone_is_removed_unless_it_is_the_last_record()
    {
        Open(Compacted);
        Write("a=1 b=1 c=1 a= b=");

        AllComeToHold("2:c=1 3:a= 4:b=");

        Assert.InRange(
            AllComeToHold("2:c=1 4:b=").TotalMilliseconds,
            DeleteRetentionMs - 100,
            DeleteRetentionMs + 1000
        );
    }

    [Fact]
    public void A_tombstone_waits_for_a_replica_that_is_away()
    {
        Open(Compacted);
        Write("a=1");
        AllComeToHold("0:a=1");
        _cluster[3].Kill();
        Write("a= b=1");

        _cluster.Run(3 * DeleteRetentionMs);
        Assert.Equal("1:a= 2:b=1", Holds(_cluster[1]));
        _cluster[3].Start();

        AllComeToHold("2:b=1");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_backup_older_than_a_removed_tombstone_is_refilled(bool losesPower)
    {
        Open(Compacted);
        Write("a=1");
        AllComeToHold("0:a=1");
        var backup = _cluster[3].Disk.Copy();
        Write("a= b=1");
        AllComeToHold("2:b=1");

        _cluster[3].Kill(isNoticed: true);
        _cluster[3].Restore(backup);
        _cluster[3].Start();
        _cluster.RunUntil(() => _cluster[3].Partition().Replica.Store.EndOffset.Value == 3, 5000, "the end of the log");
        if (losesPower)
        {
            _cluster[3].Kill(isNoticed: true, Simulation.CrashMode.LosingAllUnsynced);
            _cluster[3].Start();
        }

        AllComeToHold("2:b=1");
        _cluster.Run(3000);
        Assert.Null(_cluster[3].Partition().Replica.Corruption.Detected);
        Assert.Single(_cluster[3].Disk.ListDirectories("quarantine"));
    }

    [Fact]
    public void A_stale_replica_that_has_to_lead_serves_no_deleted_key()
    {
        Open(Compacted);
        Write("a=1");
        AllComeToHold("0:a=1");
        var backup = _cluster[3].Disk.Copy();
        Write("a= b=1");
        AllComeToHold("2:b=1");
        _cluster[2].Kill(isNoticed: true);
        _cluster[3].Kill(isNoticed: true);
        _cluster[3].Restore(backup);
        _cluster[3].Start();
        _cluster.Run(3000);
        Write("c=1");
        _cluster[1].Kill(isNoticed: true);
        _cluster.Delayed = (nameof(RaftMessageKind.TimeoutNow), TimeSpan.FromMilliseconds(100));

        _cluster[2].Start();

        var stale = _cluster[3].Partition();
        _cluster.RunUntil(() => stale.Status.CanServe, 20_000, "the stale replica leads");
        Assert.Equal(ReadStatus.StorageError, stale.ReadFromDisk(Offset.Zero, 1, true, false).Status);
        _cluster.RunUntil(() => _cluster[2].Partition().Status.CanServe, 20_000, "the intact replica leads");
    }

    [Fact]
    public void A_replica_that_returns_into_a_gap_which_begins_before_the_mark_keeps_its_log()
    {
        Open(Compacted);
        Write("a= b=1");
        AllComeToHold("1:b=1");
        Write("b=2");
        _cluster[3].Kill();
        Write("b=3");
        Write("b=4");
        AllComeToHold("4:b=4");

        _cluster[3].Start();

        AllComeToHold("4:b=4");
        Assert.Null(_cluster[3].Partition().Replica.Store.Rewriter.ReadOrigin());
        Assert.Empty(_cluster[3].Disk.ListDirectories("quarantine"));
    }

    [Fact]
    public void A_restored_replica_is_refilled_when_the_others_lost_a_superseding_record()
    {
        var large = new string('x', 700);
        Open(Compacted with { SegmentBytes = 1024 });
        Pause(1, true);
        Write($"a=1 b={large}");
        var earlier = _cluster.Nodes.Take(2).Select(node => (Node: node, Disk: node.Disk.Clone())).ToList();
        Write($"a={large}");
        _cluster.Run(500);
        Pause(1, false);
        AllComeToHold($"1:b={large} 2:a={large}");
        foreach (var node in _cluster.Nodes)
            node.Kill();
        foreach (var (node, disk) in earlier)
            node.Restore(disk);
        foreach (var (node, _) in earlier)
            node.Start();
        _cluster.RunUntil(() => _cluster.Leader() is not null, 5000, "a leader");

        _cluster[3].Start();

        _cluster.RunUntil(() => _cluster[3].Disk.ListDirectories("quarantine").Count == 1, 5000, "the quarantine");
        AllComeToHold($"0:a=1 1:b={large}");
    }

    [Fact]
    public void A_tombstone_waits_for_a_replica_that_has_lost_the_log_which_it_had_compacted()
    {
        Open(Compacted);
        Pause(2, true);
        var backup = _cluster[3].Disk.Copy();
        Write("a=1 a= b=1");
        _cluster.Run(1000);
        _cluster[3].Kill(isNoticed: true);
        _cluster[3].Restore(backup);
        _cluster[3].Start();
        _cluster[3].Flushes = false;
        _cluster.Run(1000);

        Pause(2, false);
        _cluster.Run(2 * DeleteRetentionMs);

        Assert.Equal("1:a= 2:b=1", Holds(_cluster[1]));
        _cluster[3].Flushes = true;
        AllComeToHold("2:b=1");
    }

    [Fact]
    public void A_tombstone_waits_for_a_replica_whose_cleaner_is_paused()
    {
        Open(Compacted);
        Pause(3, true);
        Write("a=1 a= b=1");

        _cluster.Run(3 * DeleteRetentionMs);
        Assert.Equal(
            ("1:a= 2:b=1", "0:a=1 1:a= 2:b=1", 1),
            (Holds(_cluster[1]), Holds(_cluster[3]), _cluster[3].Host!.Cleaner.PendingCount)
        );
        Pause(3, false);

        AllComeToHold("2:b=1");
    }

    [Fact]
    public void A_restart_repeats_no_compaction_and_does_not_reset_tombstone_retention()
    {
        Open(Compacted);
        Write("a=1 a= b=1");
        AllComeToHold("1:a= 2:b=1");
        _cluster.Run(DeleteRetentionMs - 1000);

        foreach (var node in _cluster.Nodes)
            node.Kill();
        foreach (var node in _cluster.Nodes)
            node.Start();

        Assert.All(_cluster.Nodes, node => Assert.Equal(3, node.Partition().CompactionProgress.End.Value));
        Assert.InRange(AllComeToHold("2:b=1").TotalMilliseconds, 900, DeleteRetentionMs - 100);
    }

    [Fact]
    public void An_open_transaction_blocks_compaction_and_its_records_are_removed_on_abort()
    {
        Open(Compacted);
        Write("a=1");
        Write("a=2", Producer(0) with { IsTransactional = true });
        Write("b=1 b=2");
        _cluster.Run(2000);
        Assert.Equal("0:a=1 1:a=2 2:b=1 3:b=2", Holds(_cluster[1]));

        End(ControlRecordType.Abort);
        AllComeToHold("0:a=1 3:b=2 4:marker");
        Write("c=1", Producer(1) with { IsTransactional = true });
        End(ControlRecordType.Commit);

        AllComeToHold("0:a=1 3:b=2 5:c=1 6:marker");
    }

    [Fact]
    public void Records_of_evicted_aborted_transactions_are_removed_and_supersede_nothing()
    {
        Open(new PartitionSettings());
        Write("a=1");
        for (var sequence = 0; sequence < 4; sequence++)
        {
            Write(sequence == 1 ? "b=1" : "a=2", Producer(sequence) with { IsTransactional = true });
            _cluster.Run(10);
            End(sequence == 1 ? ControlRecordType.Commit : ControlRecordType.Abort);
        }

        Assert.Equal(new Offset(7), Leader.Status.Aborted!.CompleteFrom);
        Configure(Compacted);

        AllComeToHold("0:a=1 3:b=1 4:marker 8:marker");
    }

    [Fact]
    public void A_replica_that_caught_up_through_a_compacted_log_recognises_every_retry()
    {
        Open(Compacted);
        _cluster[3].Kill();
        for (var sequence = 0; sequence < 8; sequence++)
            Write("a=1", Producer(sequence));
        Write("a=2");
        AllComeToHold("8:a=2");
        _cluster[3].Start();
        AllComeToHold("8:a=2");

        _ = Leader.TransferLeadershipAsync(_cluster[3].Id);
        _cluster.RunUntil(() => _cluster[3].Partition().Status.CanServe, 3000, "the handover");

        for (var sequence = 3; sequence < 8; sequence++)
            Assert.Equal(sequence, Write("a=1", Producer(sequence)));
        Assert.Equal(9, Write("a=3", Producer(8)));
    }

    [Fact]
    public void Compaction_follows_the_policy_and_keeps_records_without_keys()
    {
        Open(new PartitionSettings());
        Write("a=1 =x a=2 =");
        _cluster.Run(1000);
        Assert.Equal("0:a=1 1:=x 2:a=2 3:=", Holds(_cluster[1]));

        Configure(Compacted);
        AllComeToHold("1:=x 2:a=2 3:=");
        Configure(new PartitionSettings());
        Write("a=3");
        _cluster.Run(2 * DeleteRetentionMs);

        Assert.Equal("1:=x 2:a=2 3:= 4:a=3", Holds(_cluster[1]));
    }

    [Fact]
    public void With_both_policies_the_latest_record_of_a_key_goes_when_it_is_too_old()
    {
        Open(Compacted with { DeletesOldSegments = true, RetentionMs = 5000 });
        Write("a=1 a=2");
        _cluster.Run(4000);
        Write("b=1 b=2");
        AllComeToHold("1:a=2 3:b=2");
        _cluster.Run(1500);

        _ = _cluster[1].Host!.EnforceRetentionAsync();
        Write("b=3");

        AllComeToHold("4:b=3");
    }

    [Fact]
    public void Throttled_or_low_memory_replicas_eventually_have_identical_bytes()
    {
        Open(Compacted with { SegmentBytes = 2048 });
        _cluster[2].Host!.Cleaner.Options = new CleanerOptions { KeyMapBytes = 128 };
        _cluster[3].Host!.Cleaner.Options = new CleanerOptions { BytesPerSecond = 4000 };
        for (var i = 0; i < 60; i++)
            Write($"{i % 20}={i}");

        var taken = AllComeToHold(string.Join(' ', Enumerable.Range(40, 20).Select(i => $"{i}:{i % 20}={i}")));

        // 8 KB are read twice.
        Assert.InRange(taken.TotalSeconds, 3, 8);
    }

    [Fact]
    public void A_replica_with_a_full_disk_keeps_its_records_and_retries_with_backoff()
    {
        Open(Compacted with { SegmentBytes = 1024 });
        Pause(3, true);
        Write($"a={new string('x', 1024)} a=2");
        _cluster.Run(1000);
        var before = Holds(_cluster[3]);
        _cluster[3].Disk.CapacityBytes = _cluster[3].Disk.UsedBytes;

        Pause(3, false);
        _cluster.Run(6000);

        Assert.Equal((before, 3), (Holds(_cluster[3]), _cluster[3].Observed.CompactionFailures));
        _cluster[3].Disk.CapacityBytes = null;
        AllComeToHold("1:a=2");
    }

    [Fact]
    public void A_compaction_order_is_complete_when_its_whole_range_was_trimmed()
    {
        Open(Compacted);
        Write("a=1 a=2");
        AllComeToHold("1:a=2");
        Pause(3, true);
        Write("a=3");
        _cluster.Run(1000);
        _ = Leader.TrimAsync(new Offset(3));
        _cluster.Run(1000);
        Assert.Equal(1, _cluster[3].Host!.Cleaner.PendingCount);

        Pause(3, false);

        _cluster.RunUntil(() => _cluster[3].Host!.Cleaner.PendingCount == 0, 1000, "the pass");
    }

    [Fact]
    public void Compaction_continues_around_a_corrupt_segment_and_keeps_tombstones_until_it_is_discarded()
    {
        var node = _cluster[1];
        _cluster.Open(settings: Compacted, nodes: 1);
        _cluster.RunUntil(() => node.Partition().Status.CanServe, 3000, "a leader");
        Write("a=1");
        Write("b=1");
        _cluster.RunUntil(() => Leader.CompactionProgress.End.Value == 2, 3000, "the first pass");
        Corruption.FlipBatch(node.Disk, RefillTests.FolderOf(node), offset: 1);

        Write("a= c=1");
        Write("c=2 d=1");
        _cluster.Run(3 * DeleteRetentionMs);

        Assert.Equal(
            "2:a= 4:c=2 5:d=1",
            string.Join(' ', BatchesOf(node, from: new Offset(2)).SelectMany(TextRecords.Of))
        );
        Assert.Equal(
            DiscardOutcome.Discarded,
            _cluster.Await(Leader.DiscardCorruptAsync(_cluster.Await(Leader.DescribeCorruptionAsync())))
        );
        _cluster.RunUntil(() => Holds(node) == "4:c=2 5:d=1", 10_000, "the value and then its tombstone are gone");
    }

    /// <summary>
    /// The first replica has compacted the old value away. If a repair restored the value, it would outlive the
    /// tombstone.
    /// </summary>
    [Fact]
    public void A_repair_takes_nothing_from_a_replica_that_is_less_compacted()
    {
        Open(Compacted);
        Pause(2, true);
        Pause(3, true);
        Write("a=1 b=1");
        Write("a= c=1");
        _cluster.RunUntil(() => Holds(_cluster[1]) == "1:b=1 2:a= 3:c=1", 3000, "the first pass");
        var first = _cluster[1].Partition();
        Corruption.FlipBatch(_cluster[1].Disk, RefillTests.FolderOf(_cluster[1]), offset: 0);
        first.Replica.Log.ReportCorruption(Corruption.Find(first.Replica.Store)[0]);
        _cluster.Run(1000);
        Assert.NotNull(first.Corruption);

        Pause(2, false);
        Pause(3, false);

        _cluster.RunUntil(() => first.Corruption is null, 10_000, "the repair");
        AllComeToHold("1:b=1 3:c=1");
    }

    private static RecordBatchOptions Producer(int sequence) =>
        new()
        {
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = sequence,
        };

    private static string Holds(TestNode node) => string.Join(' ', BatchesOf(node).SelectMany(TextRecords.Of));

    private static List<byte[]> BatchesOf(TestNode node, Offset? from = null)
    {
        var (log, batches) = (node.Partition().Replica.Store, new List<byte[]>());
        for (var next = from ?? node.Partition().Status.LogStartOffset; next < log.EndOffset; )
        {
            using var lease = new BatchLease();
            if (log.TryReadTail(next, log.EndOffset, 1 << 20, atLeastOne: true, lease) == LogReadStatus.NotInMemory)
                log.Read(next, log.EndOffset, 1 << 20, atLeastOne: true, lease);
            Assert.NotEmpty(lease.Batches);
            batches.AddRange(lease.Batches.Select(batch => batch.Span.ToArray()));
            next = lease.EndOffset;
        }

        return batches;
    }

    private void Open(PartitionSettings settings)
    {
        _cluster.Open(settings: settings);
        _cluster.RunUntil(() => _cluster[1].Partition().Status.CanServe, 3000, "a leader");
    }

    private void Pause(int node, bool isPaused) =>
        _cluster[node].Host!.Cleaner.Options = _cluster.Options.Cleaner with { IsPaused = isPaused };

    private void Configure(PartitionSettings settings)
    {
        foreach (var node in _cluster.Nodes)
            node.Partition().Configure(settings);
    }

    private long Write(string text, RecordBatchOptions? options = null)
    {
        options ??= RecordBatchOptions.Plain;
        var records = text.Split(' ');
        var batch = new ProducedBatch
        {
            Payload = _cluster.Payloads.Copy(
                TextRecords.ToBatch(records, options, _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds())
            ),
            RecordSpan = records.Length,
            ProducerId = options.ProducerId,
            ProducerEpoch = options.ProducerEpoch,
            BaseSequence = options.BaseSequence,
            IsTransactional = options.IsTransactional,
        };
        return Append(responses => Leader.Produce(batch, AckLevel.Quorum, responses, 0));
    }

    private void End(ControlRecordType type) =>
        Append(responses =>
            Leader.AppendMarker(
                new(type, 7, 0, 0, _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds()),
                MarkerKind.KeepsEpoch,
                responses,
                0
            )
        );

    private long Append(Action<RecordingProduceObserver> append)
    {
        var responses = new RecordingProduceObserver();
        append(responses);
        _cluster.RunUntil(() => responses.Has(0), 2000, "an answer");
        Assert.Equal(ProduceStatus.Ok, responses[0].Status);
        return responses[0].BaseOffset.Value;
    }

    /// <summary>
    /// Advances time until the live replicas have these records, byte for byte. Returns the elapsed time.
    /// </summary>
    private TimeSpan AllComeToHold(string records)
    {
        var up = _cluster.Nodes.Where(node => node.IsUp).ToList();
        var taken = _cluster.RunUntil(() => up.TrueForAll(node => Holds(node) == records), 10_000, records);
        Assert.All(up, node => Assert.Equal(BatchesOf(up[0]), BatchesOf(node)));
        return taken;
    }
}
