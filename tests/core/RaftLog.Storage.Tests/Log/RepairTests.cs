using CsCheck;
using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Inspection;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Log.Reading;
using static RaftLog.Storage.Tests.Log.RewrittenLogs;

namespace RaftLog.Storage.Tests.Log;

/// <summary>A corrupt segment is rewritten with entries from an intact twin of the log.</summary>
public sealed class RepairTests
{
    private const int SegmentBytes = 128 + (4 * 425);

    private readonly SimulatedDisk _disk = new(1);

    [Fact]
    public void A_repaired_log_equals_its_twin_also_after_a_truncation_and_a_power_cut() =>
        Gen.Select(Gen.Int[0, 3], Gen.Int[0, SegmentBytes - 1], Gen.Int[1, 1200], Gen.Int[2, 18])
            .ForAll(
                static (segment, position, length, truncateAt) =>
                {
                    var (disk, twin) = (new SimulatedDisk(1), Filled(new SimulatedDisk(2)));
                    Filled(disk).Log.Close();
                    var first = 1 + (4 * segment);
                    Overwrite(disk, first, position, Math.Min(length, SegmentBytes - position));
                    var log = new LogHarness(disk, tolerance: CorruptionTolerance.KeepTail);

                    Repair(log, first, twin);

                    Assert.Equal(twin.Contents(), log.Contents());
                    foreach (var each in (LogHarness[])[log, twin])
                    {
                        each.Log.TruncateFrom(new LogIndex(truncateAt));
                        each.AppendData(term: 9);
                        each.Roll();
                        each.AppendData(term: 9);
                        each.Flush();
                    }

                    disk.Crash(CrashMode.LosingAllUnsynced);
                    Assert.Equal(twin.Contents(), Reopened(disk).Contents());
                    Assert.Empty(Findings(disk));
                },
                runs: 100
            );

    [Fact]
    public void A_gap_of_the_source_is_cut_to_the_corrupt_range()
    {
        var twin = Filled(new SimulatedDisk(2), tailBytes: 0);
        twin.Rewrite(static index => index > 6);
        var log = Filled(_disk, tailBytes: 0);
        Overwrite(_disk, 1, 128 + 425 + 100, 425);

        Repair(log, 1, twin);

        Assert.StartsWith("1 [2-2] [3-3] 4 5 ", log.Shape(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_discarded_range_becomes_one_gap_for_each_term()
    {
        var log = Filled(_disk, tailBytes: 0);
        Overwrite(_disk, 5, 128, 4 * 425);
        _disk.DeleteFile(PathOf(5, ".index"));

        Repair(log, 5, source: null);

        log.Log.Close();
        log = Reopened(_disk);
        Assert.StartsWith("1 2 3 4 [5-6] [7-8] 9 ", log.Shape(), StringComparison.Ordinal);
        Assert.Equal((1, 2), (log.Log.TermAt(new LogIndex(6)).Value, log.Log.TermAt(new LogIndex(7)).Value));
    }

    [Fact]
    public void The_last_segment_of_a_closed_log_is_repaired_and_then_appended_to()
    {
        var (log, twin) = (Filled(_disk), Filled(new SimulatedDisk(2)));
        foreach (var each in (LogHarness[])[log, twin])
        {
            each.AppendData(term: 3);
            each.Flush();
        }

        var checkpoint = log.Log.Close();
        Overwrite(_disk, 17, 128 + 100, 1);
        log = new LogHarness(_disk, checkpoint: checkpoint, tolerance: CorruptionTolerance.KeepTail);
        log.Log.Repairer.CloseLog(new LogCorruption(CorruptionKind.BadEntry, "", 0, new LogIndex(17), "planted"));

        Repair(log, 17, twin);

        _disk.Crash(CrashMode.LosingAllUnsynced);
        log = new LogHarness(_disk, checkpoint: checkpoint);
        foreach (var each in (LogHarness[])[log, twin])
        {
            each.AppendData(term: 4);
            each.Flush();
        }

        log.Log.Close();
        Assert.Equal(twin.Contents(), Reopened(_disk).Contents());
        Assert.Empty(Findings(_disk));
    }

    [Fact]
    public void Closing_the_log_ends_a_repair_and_deletes_its_draft()
    {
        var log = Filled(_disk);
        var repair = log.Log.Repairer.Begin(new LogIndex(1))!;
        Assert.Equal(RewriteStatus.Done, repair.Step(long.MaxValue));

        log.Log.Close();

        AssertNoDraft(_disk);
        Assert.Equal(RewriteStatus.LogChanged, repair.Commit());
    }

    [Fact]
    public void A_pass_rewrites_the_segments_around_a_corrupt_one()
    {
        var log = Filled(_disk, tailBytes: 0, segmentBytes: 1 << 20);
        Overwrite(_disk, 9, 128 + 425 + 100, 1);
        var skipped = new List<LogCorruption>();

        var status = log
            .Log.Rewriter.Begin(
                log.Log.FirstIndex,
                new LogIndex(17),
                Keeping(static _ => false),
                segmentSkipped: skipped.Add
            )
            .Finish();

        Assert.Equal((RewriteStatus.Done, 10), (status, Assert.Single(skipped).Index.Value));
        Assert.Equal([1, 9, 13, 17], log.Starts());
        Assert.Equal(
            [true, false, true, false],
            log.Log.SegmentBoundaries.Select(static segment => segment.IsRewritten)
        );
    }

    [Fact]
    public void A_block_with_any_flipped_bit_or_cut_within_an_entry_is_rejected()
    {
        var log = Filled(_disk);
        var bytes = Encoded(log, new LogIndex(6), new LogIndex(7));
        Assert.Equal([6, 7], EntryBlock.TryDecode(bytes)!.Entries.Select(static each => each.Entry.Index.Value));

        for (var i = 0; i < bytes.Length; i++)
        {
            if (i != 425)
                Assert.Null(EntryBlock.TryDecode(bytes.AsSpan(0, i)));
            bytes[i] ^= 4;
            Assert.Null(EntryBlock.TryDecode(bytes));
            bytes[i] ^= 4;
        }
    }

    /// <param name="log">The corrupt log.</param>
    /// <param name="index">An index in the corrupt segment.</param>
    /// <param name="source">Supplies one entry at a time; null to discard.</param>
    private static void Repair(LogHarness log, long index, LogHarness? source)
    {
        var repair = log.Log.Repairer.Begin(new LogIndex(index))!;
        var status = RewriteStatus.More;
        while (status == RewriteStatus.More)
        {
            status =
                repair.Missing is not { } missing ? repair.Step(500)
                : source is null ? repair.Discard(missing, log.Log.Epochs)
                : repair.Fill(EntryBlock.TryDecode(Encoded(source, missing.Index, missing.Index))!);
        }

        Assert.Equal((RewriteStatus.Done, RewriteStatus.Done), (status, repair.Commit()));
    }

    private static byte[] Encoded(LogHarness log, LogIndex from, LogIndex last)
    {
        using var lease = new EntryLease();
        Assert.Equal(LogReadStatus.Hit, log.Log.ReadEntries(from, last, long.MaxValue / 2, lease));
        var block = EntryBlock.Encode(lease, log.Pool);
        var bytes = block.Span.ToArray();
        block.Release();
        return bytes;
    }

    private static void Overwrite(SimulatedDisk disk, long segment, int position, int length)
    {
        using var file = disk.Open(PathOf(segment, ".log"), DiskOpenMode.ReadWrite);
        file.Write(Enumerable.Repeat((byte)0xA5, length).ToArray(), position);
        file.SyncData();
    }

    private static IReadOnlyList<Finding> Findings(IDisk disk) =>
        new DirectoryInspection(disk).Inspect(LogHarness.Directory, static (_, _) => true).Findings;
}
