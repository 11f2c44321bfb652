using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

/// <summary>
/// A corrupt log supports all operations, and only the corrupt range is unreadable (docs/operating/corruption.md). Each
/// test applies every kind of corruption to the first, a middle and the last entry of three segments, with and without
/// index files.
/// </summary>
public class CorruptRangesTests
{
    private const int EntriesPerSegment = 12;
    private const int Entries = 3 * EntriesPerSegment;

    // The maximum number of entries that overlap one unreadable block.
    private const int LostMax = 6;

    private static readonly LogOptions Options = new() { IndexIntervalBytes = 3000 };

    public enum Kind
    {
        /// <summary>A bit of the payload has changed.</summary>
        Payload,

        /// <summary>A bit of the term in the header has changed.</summary>
        Term,

        /// <summary>A bit of the length in the header has changed.</summary>
        Length,

        /// <summary>The header is zeros.</summary>
        Header,

        /// <summary>The disk cannot read the sector that the header is in.</summary>
        Unreadable,

        /// <summary>A bit of the segment's header has changed.</summary>
        Segment,
    }

    public static TheoryData<Kind, int, bool> Places()
    {
        var places = new TheoryData<Kind, int, bool>();
        foreach (var kind in Enum.GetValues<Kind>())
        {
            for (var segment = 0; segment < 3; segment++)
            {
                foreach (var entry in (int[])[1, 6, EntriesPerSegment])
                {
                    places.Add(kind, (segment * EntriesPerSegment) + entry, true);
                    places.Add(kind, (segment * EntriesPerSegment) + entry, false);
                }
            }
        }

        return places;
    }

    [Theory]
    [MemberData(nameof(Places))]
    public void Every_entry_is_read_as_it_was_written_or_refused_and_its_term_is_known(
        Kind kind,
        int index,
        bool isIndexed
    )
    {
        var (disk, written, promises) = Damaged(kind, index, isIndexed);
        if (TryOpen(disk, promises[^1]) is not { } opened)
            return;

        var knowsTerms = isIndexed || kind is not (Kind.Header or Kind.Unreadable);
        AssertHolds(opened.Log, written, knowsTerms, IsAllLost(kind, index, isIndexed) ? EntriesPerSegment : LostMax);
    }

    [Theory]
    [InlineData(Kind.Term)]
    [InlineData(Kind.Length)]
    [InlineData(Kind.Header)]
    [InlineData(Kind.Unreadable)]
    public void A_log_with_a_wrong_term_reports_a_range_that_hides_one(Kind kind)
    {
        for (var index = 1; index <= Entries; index++)
        {
            foreach (var isIndexed in (bool[])[true, false])
            {
                var (disk, written, promises) = Damaged(kind, index, isIndexed);
                if (TryOpen(disk, promises[^1]) is { Recovered.RangeHidingTerm: null } opened)
                    Assert.All(written, entry => Assert.Equal(entry.Term, opened.Log.TermAt(entry.Index)));
            }
        }
    }

    [Theory]
    [InlineData(Kind.Term, false, true)]
    [InlineData(Kind.Header, true, true)]
    [InlineData(Kind.Header, false, false)]
    [InlineData(Kind.Length, false, false)]
    public void The_CRC_or_the_index_file_proves_where_a_term_starts(Kind kind, bool isIndexed, bool isProved)
    {
        const int FirstOfTerm = 15;
        var (disk, _, promises) = Damaged(kind, FirstOfTerm, isIndexed);

        var opened = new LogHarness(disk, Options, promises[^1], tolerance: CorruptionTolerance.KeepTail);

        Assert.Equal(FirstOfTerm, Assert.Single(opened.Recovered.SkippedRanges).Index.Value);
        Assert.Equal(isProved, opened.Recovered.RangeHidingTerm is null);
    }

    [Theory]
    [MemberData(nameof(Places))]
    public void A_log_stays_in_use_when_the_last_entry_that_the_checkpoint_knows_of_is_corrupt(
        Kind kind,
        int index,
        bool isIndexed
    )
    {
        var (disk, written, promises) = Damaged(kind, index, isIndexed);
        if (TryOpen(disk, promises[index - 1]) is not { } opened)
            return;

        Assert.Equal(written.Count, opened.Log.LastIndex.Value);
    }

    [Theory]
    [MemberData(nameof(Places))]
    public void A_timestamp_lookup_skips_no_readable_record(Kind kind, int index, bool isIndexed)
    {
        var (disk, written, promises) = Damaged(kind, index, isIndexed);
        if (TryOpen(disk, promises[^1]) is not { } opened)
            return;

        for (var i = 1; i <= Entries; i++)
        {
            var readable = written.Find(entry => entry.Index.Value >= i && Read(opened.Log, entry.Index) is not null);
            var found = opened.Log.FindOffsetByTime(TimeOf(i), opened.Log.EndOffset);
            if (readable is not null)
                Assert.InRange(found!.Value.BaseOffset.Value, i - 1, readable.BaseOffset.Value);
        }
    }

    [Theory]
    [MemberData(nameof(Places))]
    public void A_log_is_rolled_trimmed_and_opened_again(Kind kind, int index, bool isIndexed)
    {
        if (IsAllLost(kind, index, isIndexed))
            return;
        var (disk, written, promises) = Damaged(kind, index, isIndexed);
        if (TryOpen(disk, promises[^1]) is not { } opened)
            return;
        AssertHolds(opened.Log, written, knowsTerms: false);

        written.Add(Describe(opened.AppendData(20, valueBytes: 300, fill: 100)));
        opened.Roll(1);
        written.Add(Describe(opened.AppendData(20, valueBytes: 300, fill: 101)));
        opened.Flush();
        AssertHolds(opened.Log, written, knowsTerms: false);
        var next = opened.Log.Close();
        Assert.Empty(opened.Failures);
        var again = TryOpen(disk, next)!;
        AssertHolds(again.Log, written, knowsTerms: false);

        Assert.True(again.Log.TrimTo(new LogIndex(EntriesPerSegment + 1)));
        again.Flush();
        AssertHolds(again.Log, written, knowsTerms: false);
        disk.Crash(CrashMode.LosingAllUnsynced);
        AssertHolds(TryOpen(disk, checkpoint: null)!.Log, written, knowsTerms: false);
    }

    [Theory]
    [MemberData(nameof(Places))]
    [Slow(SlowBecause.Exhaustive)]
    public void A_corrupt_log_can_be_truncated_at_any_index(Kind kind, int index, bool isIndexed)
    {
        if (IsAllLost(kind, index, isIndexed))
            return;
        foreach (var from in (int[])[index - 1, index, index + 1, index + 2, index + 3, index + 5, Entries])
        {
            if (from is < 2 or > Entries)
                continue;
            AssertTruncates(kind, index, isIndexed, from, isOpen: false);
            AssertTruncates(kind, index, isIndexed, from, isOpen: true);
        }
    }

    [Fact]
    public void Truncated_entries_do_not_return_after_a_transient_read_error()
    {
        var outcomes = new HashSet<bool>();
        foreach (
            var (skip, times) in from skip in Enumerable.Range(0, 4)
            from times in (int[])[1, 4, 8, 16, 64]
            select (skip, times)
        )
        {
            var (disk, written, promises) = Sound(isIndexed: true);
            var opened = TryOpen(disk, promises[^1])!;
            disk.Inject(new SimulatedFault(DiskOperation.Read, ".log", Skip: skip, Times: times));

            opened.Log.TruncateFrom(new LogIndex(Entries - 1), new Offset(Entries - 2));
            var replacement = Describe(opened.AppendData(20, valueBytes: 300, fill: 100));
            opened.Flush();
            disk.HealFaults();

            outcomes.Add(IsDiverged(opened));
            if (opened.Failures.Count > 0)
                Assert.InRange(opened.Log.AckableIndex.Value, 0, Entries - 2);
            else
                AssertHolds(TryOpen(disk, checkpoint: null)!.Log, [.. written[..^2], replacement], knowsTerms: false);
        }

        Assert.Equal(2, outcomes.Count);
    }

    private static bool IsDiverged(LogHarness log) =>
        log.Failures is [{ InnerException: LogCorruptException { Corruption.Kind: CorruptionKind.Diverged } }];

    /// <param name="kind">The kind of corruption.</param>
    /// <param name="index">The entry to corrupt.</param>
    /// <param name="isIndexed">False when the index files are gone.</param>
    /// <param name="from">The first index to truncate.</param>
    /// <param name="isOpen">True when the corruption occurs while the log is open.</param>
    private static void AssertTruncates(Kind kind, int index, bool isIndexed, int from, bool isOpen)
    {
        var (disk, written, promises) = Sound(isIndexed);
        if (!isOpen)
            Strike(disk, kind, index);
        if (TryOpen(disk, promises[^1]) is not { } opened)
            return;
        if (isOpen)
            Strike(disk, kind, index);

        opened.Log.TruncateFrom(new LogIndex(from), new Offset(from - 1));
        var expected = written[..(from - 1)];
        for (var i = 0; i < 3; i++)
            expected.Add(Describe(opened.AppendData(20, valueBytes: 300, fill: (byte)(100 + i))));
        opened.Flush();

        if (kind == Kind.Unreadable && IsDiverged(opened))
        {
            Assert.InRange(from, index - LostMax, index + LostMax);
            return;
        }

        Assert.Empty(opened.Failures);
        AssertHolds(opened.Log, expected, knowsTerms: false);
        disk.Crash(CrashMode.LosingAllUnsynced);
        if (TryOpen(disk, checkpoint: null) is { } again)
            AssertHolds(again.Log, expected, knowsTerms: false);
    }

    private static long TimeOf(int index) => 1000 + (10 * index);

    /// <summary>A segment's CRC chain cannot be verified if its header, first entry and index are all lost.</summary>
    private static bool IsAllLost(Kind kind, int index, bool isIndexed) =>
        kind == Kind.Unreadable && !isIndexed && index % EntriesPerSegment == 1;

    private static (SimulatedDisk Disk, List<Written> Written, List<LogCheckpoint> Promises) Damaged(
        Kind kind,
        int index,
        bool isIndexed
    )
    {
        var log = Sound(isIndexed);
        Strike(log.Disk, kind, index);
        return log;
    }

    /// <summary>A cleanly closed log, and the checkpoint after each entry.</summary>
    private static (SimulatedDisk Disk, List<Written> Written, List<LogCheckpoint> Promises) Sound(bool isIndexed)
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, Options);
        var written = new List<Written>();
        var promises = new List<LogCheckpoint>();
        for (var i = 0; i < Entries; i++)
        {
            if (i == EntriesPerSegment)
                log.Roll(1);
            if (i == 2 * EntriesPerSegment)
                log.Log.RollWithoutSnapshot(1);
            written.Add(
                Describe(
                    log.AppendData(
                        1 + ((i + 1) / 5),
                        valueBytes: 800 + (i * 37 % 200),
                        timestampMs: TimeOf(i + 1),
                        fill: (byte)i
                    )
                )
            );
            log.Flush();
            promises.Add(log.Log.TakeCheckpoint()!.Value);
        }

        log.Log.Close();
        foreach (
            var name in disk.ListFiles(LogHarness.Directory)
                .Where(static name => name.EndsWith("index", StringComparison.Ordinal))
        )
        {
            // The file of a sealed segment is synced by the kernel, after a while.
            using (var file = disk.Open($"{LogHarness.Directory}/{name}", DiskOpenMode.ReadWrite))
                file.SyncData();
            if (!isIndexed)
                disk.DeleteFile($"{LogHarness.Directory}/{name}");
        }

        disk.SyncDirectory(LogHarness.Directory);
        return (disk, written, promises);
    }

    private static void Strike(SimulatedDisk disk, Kind kind, int index)
    {
        var first = ((index - 1) / EntriesPerSegment * EntriesPerSegment) + 1;
        var path = $"{LogHarness.Directory}/{first:D20}.log";
        var position = PositionOf(disk, path, index - first);
        switch (kind)
        {
            case Kind.Payload:
                disk.FlipBit(path, position + EntryHeader.Length + 100, 3);
                break;
            case Kind.Term:
                disk.FlipBit(path, position + 60, 0);
                break;
            case Kind.Length:
                disk.FlipBit(path, position + 13, 2);
                break;
            case Kind.Header:
                Overwrite(disk, path, position, new byte[EntryHeader.Length]);
                break;
            case Kind.Unreadable:
                disk.LoseSector(path, position / 512);
                break;
            case Kind.Segment:
                disk.FlipBit(path, 70, 3);
                break;
        }
    }

    /// <summary>
    /// Opens the log as the only replica. Returns null if the tail is unreadable, which may be temporary.
    /// </summary>
    private static LogHarness? TryOpen(SimulatedDisk disk, LogCheckpoint? checkpoint)
    {
        foreach (
            var tolerance in (CorruptionTolerance[])
                [CorruptionTolerance.None, CorruptionTolerance.KeepTail, CorruptionTolerance.ContinueAfterLostTail]
        )
        {
            var opened = new LogHarness(disk, Options, checkpoint, tailBytes: 0, tolerance: tolerance);
            if (opened.Recovered.Corruption is null)
                return opened;
            opened.Log.Close();
            if (opened.Recovered.Corruption is not { Kind: CorruptionKind.UnreadableEnd })
                continue;
            Assert.True(disk.Counters.UnreadableSectors > 0);
            return null;
        }

        throw new InvalidOperationException("The log is refused.");
    }

    private static void AssertHolds(PartitionLog log, List<Written> expected, bool knowsTerms, int lostMax = LostMax)
    {
        Assert.Equal(expected.Count, log.LastIndex.Value);
        Assert.Equal(expected[^1].Term, log.LastTerm);
        var lost = new List<LogIndex>();
        foreach (var entry in expected.Where(entry => entry.Index >= log.FirstIndex))
        {
            if (knowsTerms)
                Assert.Equal((entry.Index, entry.Term), (entry.Index, log.TermAt(entry.Index)));
            if (Read(log, entry.Index) is not { } read)
                lost.Add(entry.Index);
            else
                Assert.Equal(entry, read);
        }

        Assert.True(lost.Count <= lostMax, $"{string.Join(", ", lost)} cannot be read");
    }

    /// <summary>Reads an entry as for a follower; null if it is corrupt.</summary>
    private static Written? Read(PartitionLog log, LogIndex index)
    {
        using var lease = new EntryLease();
        try
        {
            Assert.Equal(LogReadStatus.Hit, log.ReadEntries(index, index, 1, lease));
            return Describe(lease.Entries[0]);
        }
        catch (LogCorruptException e)
        {
            Assert.InRange(index.Value, e.Corruption.Index.Value, e.Corruption.NextIndex.Value - 1);
            return null;
        }
    }

    private static Written Describe(in LogEntry entry) =>
        new(entry.Index, entry.Term, entry.BaseOffset, Convert.ToHexString(entry.PayloadSpan));

    private static long PositionOf(SimulatedDisk disk, string path, int entry)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        long position = SegmentHeader.Length;
        Span<byte> header = stackalloc byte[EntryHeader.Length];
        for (; entry > 0; entry--)
        {
            file.Read(header, position);
            position += EntryHeader.Read(header).EntryLength;
        }

        return position;
    }

    private static void Overwrite(SimulatedDisk disk, string path, long position, byte[] bytes)
    {
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        file.Write(bytes, position);
        file.SyncData();
    }

    private sealed record Written(LogIndex Index, Term Term, Offset BaseOffset, string Payload);
}
