using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

/// <summary>
/// A corrupt log that stays in use: intact batches are served, and only reads of corrupt batches fail.
/// </summary>
public class CorruptionToleranceTests
{
    private const int Batches = 14;
    private const string FirstSegment = LogHarness.Directory + "/00000000000000000001.log";

    [Fact]
    public void Any_corrupt_byte_in_a_sealed_segment_affects_only_its_batch()
    {
        var (disk, written, _) = ClosedLog();
        var length = LengthOf(disk, FirstSegment);
        for (long position = SegmentHeader.Length; position < length; position++)
        {
            Flip(disk, FirstSegment, position);
            var opened = new LogHarness(disk);

            Assert.Equal(RecoveryOutcome.Clean, opened.Recovered.Outcome);
            Assert.Equal(1, AssertServed(written, opened.Log, lostMax: 1));
            Flip(disk, FirstSegment, position);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Slow(SlowBecause.Exhaustive)]
    public void Any_corrupt_byte_in_the_last_segment_affects_only_its_batch(bool isIndexed)
    {
        var (disk, written, promise) = ClosedLog();
        var path = LastSegment(disk);
        if (!isIndexed)
            disk.DeleteFile(path.Replace(".log", ".index", StringComparison.Ordinal));
        var length = LengthOf(disk, path);
        for (long position = 0; position < length; position++)
        {
            var copy = Copy(disk);
            Flip(copy, path, position);
            AssertGoesOn(copy, written, promise, lostMax: 1);
        }
    }

    [Fact]
    public void Where_the_end_of_a_log_is_lost_its_offsets_are_not_used_again()
    {
        var (disk, written, promise) = ClosedLog();
        var path = LastSegment(disk);
        for (var length = LengthOf(disk, path) - 1; length >= 0; length -= 7)
        {
            var copy = Copy(disk);
            using (var file = copy.Open(path, DiskOpenMode.ReadWrite))
                file.SetLength(length);
            Assert.NotNull(
                new LogHarness(copy, checkpoint: promise, tolerance: CorruptionTolerance.KeepTail).Recovered.Corruption
            );

            AssertGoesOn(copy, written, promise, lostMax: 4);
        }
    }

    [Fact]
    public void A_segment_whose_creation_failed_survives_a_power_cut_after_a_reopening_with_a_corrupt_range()
    {
        var disk = new SimulatedDisk(1);
        var failed = new LogHarness(disk);
        for (var segment = 0; segment < 3; segment++)
        {
            failed.AppendData(1);
            failed.Flush();
            if (segment == 2)
                disk.Inject(new SimulatedFault(DiskOperation.SyncData, "4.log"));
            failed.Roll(1);
            failed.Flush();
        }

        Assert.Single(failed.Failures);
        disk.FlipBit(FirstSegment, 70, 3);
        var reopened = new LogHarness(disk, tolerance: CorruptionTolerance.KeepTail);
        var acknowledged = reopened.AppendData(1).Index;
        reopened.Flush();

        disk.Crash(CrashMode.LosingAllUnsynced);

        Assert.Equal(acknowledged, new LogHarness(disk, tolerance: CorruptionTolerance.KeepTail).Log.LastIndex);
    }

    [Fact]
    public void A_log_that_discards_its_lost_tail_continues_and_is_intact_after_a_restart()
    {
        var (disk, written, promise) = ClosedLog();
        var path = LastSegment(disk);
        for (var length = LengthOf(disk, path) - 1; length > SegmentHeader.Length; length -= 7)
        {
            var copy = Copy(disk);
            using (var file = copy.Open(path, DiskOpenMode.ReadWrite))
                file.SetLength(length);

            var opened = new LogHarness(copy, checkpoint: promise, tolerance: CorruptionTolerance.DiscardTail);
            Assert.True(opened.Recovered.HasDiscardedTail);
            Assert.True(opened.Log.LastIndex < promise.SyncedIndex);
            var kept = new SortedDictionary<long, string>(
                written.Where(batch => batch.Key < opened.Log.EndOffset.Value).ToDictionary()
            );
            AssertServed(kept, opened.Log, lostMax: 0);
            var added = opened.AppendData(9);
            opened.Flush();

            var again = new LogHarness(copy);
            Assert.Equal((RecoveryOutcome.Clean, added.Index), (again.Recovered.Outcome, again.Log.LastIndex));
            AssertServed(kept, again.Log, lostMax: 0);
        }
    }

    [Fact]
    public void A_missing_or_unreadable_segment_loses_only_its_own_entries()
    {
        var (disk, written, promise) = ClosedLog();
        var middle = disk.ListFiles(LogHarness.Directory)
            .Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
            .ElementAt(1);
        Action<MemoryDisk, string>[] damages =
        [
            static (disk, path) => disk.DeleteFile(path),
            static (disk, path) => Overwrite(disk, path, 0, new byte[SegmentHeader.Length + EntryHeader.Length]),
            static (disk, path) =>
            {
                using var file = disk.Open(path, DiskOpenMode.ReadWrite);
                file.SetLength(0);
            },
        ];
        foreach (var corruption in damages)
        {
            var copy = Copy(disk);
            corruption(copy, $"{LogHarness.Directory}/{middle}");

            AssertGoesOn(copy, written, promise, lostMax: 5);
        }
    }

    [Fact]
    public void A_first_segment_of_which_nothing_can_be_read_still_begins_at_the_first_offset()
    {
        var (disk, written, promise) = ClosedLog();
        Overwrite(disk, FirstSegment, 0, new byte[SegmentHeader.Length + EntryHeader.Length]);

        Assert.Equal(0, OpenInSpite(disk, promise).Log.FirstOffset.Value);
        AssertGoesOn(disk, written, promise, lostMax: 5);
    }

    [Fact]
    public void A_segment_whose_header_is_garbage_is_read_by_its_entries()
    {
        var (disk, written, promise) = ClosedLog();
        foreach (
            var name in disk.ListFiles(LogHarness.Directory)
                .Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
        )
        {
            var copy = Copy(disk);
            Overwrite(copy, $"{LogHarness.Directory}/{name}", 0, new byte[SegmentHeader.Length]);

            AssertGoesOn(copy, written, promise, lostMax: 0);
        }
    }

    [Fact]
    public void An_unreadable_sector_loses_the_batches_in_its_block()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, new LogOptions());
        for (var i = 0; i < 40; i++)
            log.AppendData(1, valueBytes: 900, fill: (byte)i);
        log.Roll(1);
        log.AppendData(1);
        log.Flush();
        var written = Written(log.Log);
        log.Log.Close();

        disk.LoseSector(FirstSegment, 20);
        var opened = new LogHarness(disk, new LogOptions());

        var lost = AssertServed(written, opened.Log, lostMax: 6);
        Assert.InRange(lost, 4, 6);
        Assert.Equal(RecoveryOutcome.Clean, opened.Recovered.Outcome);
    }

    [Theory]
    [InlineData(CorruptionTolerance.None)]
    [InlineData(CorruptionTolerance.KeepTail)]
    [InlineData(CorruptionTolerance.DiscardTail)]
    [InlineData(CorruptionTolerance.ContinueAfterLostTail)]
    public void An_end_that_the_disk_does_not_give_back_is_not_cut_off(CorruptionTolerance tolerance)
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, new LogOptions());
        for (var i = 0; i < 40; i++)
            log.AppendData(1, valueBytes: 900, fill: (byte)i);
        log.Flush();
        disk.Crash(CrashMode.LosingAllUnsynced);
        var failing = disk.Copy();
        failing.LoseSector(FirstSegment, 79);

        // Nothing proves that these entries had been synced, but they had.
        Assert.Equal(
            CorruptionKind.UnreadableEnd,
            new LogHarness(failing, new LogOptions(), tolerance: tolerance).Recovered.Corruption?.Kind
        );

        Assert.Equal(LengthOf(disk), LengthOf(failing));
        Assert.Equal(40, new LogHarness(disk, new LogOptions()).Log.LastIndex.Value);

        static long LengthOf(SimulatedDisk disk)
        {
            using var file = disk.Open(FirstSegment, DiskOpenMode.Read);
            return file.Length;
        }
    }

    [Fact]
    public void A_timestamp_search_skips_corrupt_data()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        for (var i = 0; i < 6; i++)
            log.AppendData(1, timestampMs: 1000 * (i + 1));
        log.Roll(1);
        log.AppendData(1, timestampMs: 9000);
        log.Flush();
        log.Log.Close();
        const int entryBytes = 64 + 61 + 20;
        Flip(disk, FirstSegment, SegmentHeader.Length + (2 * entryBytes) + 5);

        var opened = new LogHarness(disk);

        Assert.Equal(3, opened.Log.FindOffsetByTime(2500, opened.Log.EndOffset)!.Value.BaseOffset.Value);
        Assert.Equal(1, opened.Log.FindOffsetByTime(1500, opened.Log.EndOffset)!.Value.BaseOffset.Value);
    }

    [Fact]
    public void Entries_that_a_client_put_into_a_record_are_not_taken_for_the_next_ones()
    {
        // One record's value is a whole log. That batch's header is corrupt, including its length, and no index row
        // points past it.
        var (_, _, inner) = SmallLog();
        var disk = new MemoryDisk();
        var options = LogHarness.SmallSegments with { IndexIntervalBytes = 1 << 20 };
        var log = new LogHarness(disk, options);
        log.AppendData(1);
        log.AppendCommand(1, inner);
        log.AppendData(1, fill: 7);
        log.AppendData(1, fill: 8);
        log.Roll(1);
        log.AppendData(1, fill: 9);
        log.Flush();
        var written = Written(log.Log);
        log.Log.Close();
        const int entryBytes = 64 + 61 + 20;
        Overwrite(disk, FirstSegment, SegmentHeader.Length + entryBytes, new byte[EntryHeader.Length]);

        Assert.Equal(0, AssertServed(written, new LogHarness(disk, options).Log, lostMax: 0));
    }

    /// <summary>Opens a corrupt log twice as the only replica, and writes to it in between.</summary>
    private static void AssertGoesOn(
        MemoryDisk disk,
        SortedDictionary<long, string> written,
        LogCheckpoint promise,
        int lostMax
    )
    {
        var opened = OpenInSpite(disk, promise);
        Assert.Null(opened.Recovered.Corruption);
        Assert.Equal((promise.SyncedIndex, promise.EndOffset), (opened.Log.LastIndex, opened.Log.EndOffset));
        var lost = AssertServed(written, opened.Log, lostMax);
        var added = opened.AppendData(9, fill: 42);
        opened.Flush();
        Assert.Equal(promise.EndOffset, added.BaseOffset);
        var after = new SortedDictionary<long, string>(written)
        {
            [added.BaseOffset.Value] = ReadAt(opened.Log, added.BaseOffset.Value)!,
        };
        var next = opened.Log.Close() ?? promise;

        var again = OpenInSpite(disk, next);
        Assert.Equal((lost, added.Index), (AssertServed(after, again.Log, lostMax), again.Log.LastIndex));
    }

    private static LogHarness OpenInSpite(MemoryDisk disk, LogCheckpoint promise)
    {
        foreach (
            var tolerance in (CorruptionTolerance[])
                [CorruptionTolerance.None, CorruptionTolerance.KeepTail, CorruptionTolerance.ContinueAfterLostTail]
        )
        {
            var opened = new LogHarness(disk, checkpoint: promise, tolerance: tolerance);
            if (opened.Recovered.Corruption is null)
                return opened;
        }

        throw new InvalidOperationException("The log is refused.");
    }

    /// <summary>
    /// Asserts that each batch is either served unchanged or unreadable. Returns the number of unreadable batches.
    /// </summary>
    private static int AssertServed(SortedDictionary<long, string> written, PartitionLog log, int lostMax)
    {
        var lost = 0;
        foreach (var (offset, batch) in written)
        {
            var read = ReadAt(log, offset);
            if (read is null)
                lost++;
            else
                Assert.Equal(batch, read);
        }

        Assert.InRange(lost, 0, lostMax);
        return lost;
    }

    private static string? ReadAt(PartitionLog log, long offset)
    {
        using var batches = new BatchLease();
        try
        {
            if (
                log.TryReadTail(new Offset(offset), log.EndOffset, 1, atLeastOne: true, batches)
                == LogReadStatus.NotInMemory
            )
                Assert.Equal(
                    LogReadStatus.Hit,
                    log.Read(new Offset(offset), log.EndOffset, 1, atLeastOne: true, batches)
                );
            Assert.Equal(offset, batches.FirstOffset.Value);
            return Convert.ToHexString(batches.Batches[0].Span);
        }
        catch (LogCorruptException e)
        {
            Assert.InRange(offset, e.Corruption.Offset.Value, e.Corruption.EndOffset.Value - 1);
            return null;
        }
    }

    private static SortedDictionary<long, string> Written(PartitionLog log)
    {
        var written = new SortedDictionary<long, string>();
        for (var offset = log.FirstOffset; offset < log.EndOffset; )
        {
            written[offset.Value] = ReadAt(log, offset.Value)!;
            using var lease = new BatchLease();
            if (log.TryReadTail(offset, log.EndOffset, 1, atLeastOne: true, lease) == LogReadStatus.NotInMemory)
                log.Read(offset, log.EndOffset, 1, atLeastOne: true, lease);
            offset = lease.EndOffset;
        }

        return written;
    }

    /// <summary>Three cleanly closed segments. Each entry is a batch of two records.</summary>
    private static (MemoryDisk Disk, SortedDictionary<long, string> Written, LogCheckpoint Promise) ClosedLog()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        for (var i = 0; i < Batches; i++)
        {
            if (i is 5 or 10)
                log.Roll(1);
            log.AppendData(1 + (i / 4), records: 2, valueBytes: 20 + (i * 17 % 90), fill: (byte)i);
            log.Flush();
        }

        var written = Written(log.Log);
        return (disk, written, log.Log.Close()!.Value);
    }

    private static (MemoryDisk Disk, LogHarness Log, byte[] Bytes) SmallLog()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        for (var i = 0; i < 6; i++)
            log.AppendData(1, fill: (byte)i);
        log.Flush();
        log.Log.Close();
        using var file = disk.Open(FirstSegment, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return (disk, log, bytes);
    }

    private static string LastSegment(MemoryDisk disk) =>
        $"{LogHarness.Directory}/{disk.ListFiles(LogHarness.Directory).Last(static name => name.EndsWith(".log", StringComparison.Ordinal))}";

    private static MemoryDisk Copy(MemoryDisk disk)
    {
        var copy = new MemoryDisk();
        copy.CreateDirectory(LogHarness.Directory);
        foreach (var name in disk.ListFiles(LogHarness.Directory))
        {
            var path = $"{LogHarness.Directory}/{name}";
            using var from = disk.Open(path, DiskOpenMode.Read);
            var bytes = new byte[from.Length];
            from.Read(bytes, 0);
            using var to = copy.Open(path, DiskOpenMode.CreateNew);
            to.Write(bytes, 0);
        }

        return copy;
    }

    private static long LengthOf(MemoryDisk disk, string path)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        return file.Length;
    }

    private static void Flip(MemoryDisk disk, string path, long position)
    {
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        Span<byte> one = stackalloc byte[1];
        file.Read(one, position);
        one[0] ^= 0x10;
        file.Write(one, position);
    }

    private static void Overwrite(MemoryDisk disk, string path, long position, byte[] bytes)
    {
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        file.Write(bytes, position);
    }
}
