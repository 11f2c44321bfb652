using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Tests.Disks;
using static RaftLog.Storage.Tests.Log.RewrittenLogs;

namespace RaftLog.Storage.Tests.Log;

/// <summary>
/// After a fault at any point of a rewrite, each run of segments is entirely old or entirely new, and new runs precede
/// old runs, except those that did not fit on the disk.
/// </summary>
public class RewriteFaultTests
{
    private const string SecondRunOnly = "1 2 3 4 5 6 7 8 [9-12] [13-14] 15 [16-16] 17";

    /// <summary>The log before a pass of <see cref="Keeps"/>, and after each of its two swaps.</summary>
    private static readonly string[] Stages =
    [
        "1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17",
        "[1-5] 6 [7-7] 8 9 10 11 12 13 14 15 16 17",
        "[1-5] 6 [7-7] 8 [9-12] [13-14] 15 [16-16] 17",
    ];

    [Fact]
    public void Every_power_cut_leaves_the_old_segments_or_the_new_and_keeps_what_was_reported()
    {
        var disk = new SimulatedDisk(1);
        using var pass = Filled(disk).Begin(Keeping(Keeps));
        var seen = new SortedSet<string>(StringComparer.Ordinal);

        CrashExplorer.Explore(
            disk,
            40,
            _ => Assert.Equal(RewriteStatus.Done, pass.Finish()),
            crashed =>
            {
                var log = Reopened(crashed);
                Assert.Contains(log.Shape(), Stages[(int)(pass.DoneEnd.Value / 8)..]);
                seen.Add(log.Shape());
                log.Rewrite(Keeps);
                Assert.Equal(Stages[^1], log.Shape());
            }
        );

        Assert.Equal(Stages.Length, seen.Count);
    }

    [Fact]
    public void Every_kill_may_be_followed_by_a_power_cut_at_every_point_of_the_recovery()
    {
        var disk = new SimulatedDisk(2);
        var log = Filled(disk);
        var killed = new List<SimulatedDisk>();
        disk.BeforeChange = (_, _) => killed.Add(disk.Clone());
        log.Rewrite(Keeps);

        Assert.NotEmpty(killed);
        foreach (var left in killed)
            CrashExplorer.Explore(
                left,
                8,
                static same => Reopened(same),
                static crashed => Assert.Contains(Reopened(crashed).Shape(), Stages)
            );
    }

    [Fact]
    public void A_replaced_segment_from_an_earlier_copy_keeps_the_log_closed_until_it_is_removed()
    {
        var disk = new SimulatedDisk(1);
        var log = Filled(disk);
        var path = PathOf(5, SegmentNames.LogSuffix);
        var replaced = WholeFile.TryRead(disk, path)!;
        log.Rewrite(Keeps);
        log.Log.Close();
        WholeFile.Replace(disk, path, replaced, sync: true);

        var recovered = new LogHarness(disk, tolerance: CorruptionTolerance.ContinueAfterLostTail).Recovered;

        Assert.Contains("has replaced 00000000000000000005.log,", recovered.Corruption?.Problem);
        recovered.Log.Close();
        disk.DeleteFile(path);
        Assert.Equal(Stages[^1], Reopened(disk).Shape());
    }

    [Theory]
    [InlineData(DiskFailure.Full)]
    [InlineData(DiskFailure.Io)]
    public void Every_operation_may_fail(DiskFailure failure) =>
        AtEveryChange(
            (disk, log, point) =>
            {
                var changes = 0;
                disk.BeforeChange = (_, path) =>
                {
                    if (changes++ == point)
                        throw new DiskException(failure, path, "refused");
                };

                var thrown = Record.Exception(() => log.Begin(Keeping(Keeps)).Finish());

                Assert.True(
                    thrown is null || (thrown is StorageFailedException && failure == DiskFailure.Io),
                    thrown?.ToString()
                );
                Assert.Contains(log.Shape(), failure == DiskFailure.Full ? [.. Stages, SecondRunOnly] : Stages);
                if (failure == DiskFailure.Full)
                    Assert.Empty(log.Failures);
                if (log.Failures.Count > 0)
                {
                    log.Log.Close();
                    log = Reopened(disk);
                }

                log.Flush();
                AssertNoDraft(disk);
                log.Rewrite(Keeps);
                disk.Crash(CrashMode.LosingAllUnsynced);
                Assert.Equal(Stages[^1], Reopened(disk).Shape());
            }
        );

    [Theory]
    [InlineData("read")]
    [InlineData("roll")]
    [InlineData("trim into")]
    [InlineData("trim between")]
    [InlineData("truncate")]
    [InlineData("reset")]
    public void The_pump_may_act_before_every_operation(string action) =>
        AtEveryChange(
            (disk, log, point) =>
            {
                var changes = 0;
                disk.BeforeChange = (_, _) =>
                {
                    if (changes++ == point)
                        Act(log, action);
                };

                log.Begin(Keeping(Keeps)).Finish();

                AssertSettles(disk, log);
            }
        );

    [Theory]
    [InlineData("roll")]
    [InlineData("trim into")]
    [InlineData("trim between")]
    [InlineData("truncate")]
    [InlineData("reset")]
    public void The_flusher_may_act_after_every_step(string action)
    {
        for (var steps = 0; steps < 20; steps++)
        {
            var disk = new SimulatedDisk(3);
            var log = Filled(disk);
            using var pass = log.Begin(Keeping(Keeps));
            for (var i = 0; i < steps; i++)
                pass.Step(1);

            Act(log, action);
            log.Flush();
            pass.Finish();

            AssertSettles(disk, log);
        }
    }

    [Fact]
    public void A_log_that_is_closed_ends_the_rewrite_which_never_touches_the_folder_again()
    {
        var disk = new SimulatedDisk(4);
        var log = new LogHarness(disk);
        for (var i = 0; i < 3; i++)
            log.AppendData(1, valueBytes: 300_000);
        log.Roll();
        log.Flush();
        using var pass = log.Begin(Keeping(static index => index != 3));
        pass.Step(1);
        Assert.True(disk.FileExists(PathOf(1, ".swap.tmp")));

        log.Log.Discard();
        disk.BeforeChange = static (operation, path) => Assert.Fail($"{operation} {path}");

        Assert.Equal(RewriteStatus.LogChanged, pass.Finish());
        Assert.Equal(RewriteStatus.LogChanged, log.Begin(Keeping(Keeps)).Finish());
        AssertNoDraft(disk);
    }

    [Theory]
    [InlineData(17, 16, RewriteStatus.NoSpace)]
    [InlineData(28, 16, RewriteStatus.Done)]
    [InlineData(2, 1, RewriteStatus.Done)]
    public void Only_a_small_draft_may_take_from_the_reserve_of_the_disk(
        int freeMiB,
        int keptMiB,
        RewriteStatus expected
    )
    {
        var disk = new SimulatedDisk(9);
        var log = new LogHarness(disk, freeDiskBytesMin: 2 << 20);
        for (var i = 0; i < 20; i++)
            log.AppendData(1, valueBytes: 1 << 20);
        log.Roll();
        log.Flush();
        disk.CapacityBytes = disk.UsedBytes + (freeMiB << 20);

        Assert.Equal(expected, log.Begin(Keeping(index => index <= keptMiB)).Finish());

        AssertNoDraft(disk);
        Assert.Empty(log.Failures);
    }

    [Fact]
    public void A_segment_that_does_not_fit_is_rewritten_after_later_segments_have_made_room()
    {
        var disk = new SimulatedDisk(9);
        var log = new LogHarness(disk, freeDiskBytesMin: 2 << 20);
        for (var i = 1; i <= 40; i++)
        {
            log.AppendData(1, valueBytes: 1 << 20);
            if (i % 20 == 0)
                log.Roll();
        }

        log.Flush();
        disk.CapacityBytes = disk.UsedBytes + (4 << 20);
        var filter = Keeping(static index => index <= 16);

        var first = log.Begin(filter);
        Assert.Equal(RewriteStatus.NoSpace, first.Finish());
        Assert.InRange(first.BytesNeeded ?? 0, 16 << 20, 17 << 20);

        Assert.Equal(RewriteStatus.Done, log.Begin(filter).Finish());
        Assert.InRange(disk.UsedBytes, 16 << 20, 18 << 20);
    }

    [Fact]
    public void An_unreadable_origin_is_not_treated_as_missing()
    {
        var disk = new SimulatedDisk(10);
        var log = Filled(disk).Log;
        Assert.True(log.Rewriter.TrySaveOrigin([7], log.Generation));
        disk.Inject(new SimulatedFault(DiskOperation.Open, "origin") { Failure = DiskFailure.Resources });

        Assert.Throws<StorageFailedException>(log.Rewriter.ReadOrigin);
        Assert.Equal([7], log.Rewriter.ReadOrigin());
    }

    [Fact]
    public void Corruption_is_reported_and_never_becomes_a_gap()
    {
        var disk = new SimulatedDisk(5);
        var log = Filled(disk);
        disk.FlipBit(PathOf(13, ".log"), 300, 1);

        var corruption = Assert.Throws<LogCorruptException>(() => log.Rewrite(Keeps)).Corruption;

        Assert.Equal((13, 24, 26), (corruption.Index.Value, corruption.Offset.Value, corruption.EndOffset.Value));
        Assert.Equal([1, 9, 13, 17], log.Starts());
        Assert.Empty(log.Failures);
    }

    [Theory]
    [InlineData(20, 0)]
    [InlineData(128 + 20, 1)]
    public void A_corrupt_header_of_a_rewritten_segment_or_gap_loses_no_batch(long position, int places)
    {
        var disk = new SimulatedDisk(6);
        var log = Filled(disk);
        log.Rewrite(Keeps);
        log.Log.Close();
        disk.FlipBit(PathOf(1, ".log"), position, 1);
        var (batches, corrupt) = (0, 0);

        new LogHarness(disk, tolerance: CorruptionTolerance.KeepTail).Log.Replay(
            new LogIndex(1),
            (in LogEntry entry, ReadOnlySpan<byte> _) => batches += entry.Kind == EntryKind.Data ? 1 : 0,
            _ => corrupt++
        );

        Assert.Equal((4, places), (batches, corrupt));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rewritten_segment_that_is_shorter_or_has_lost_its_neighbour_is_found_at_the_start(bool isShorter)
    {
        var disk = new SimulatedDisk(7);
        var log = Filled(disk);
        log.Rewrite(Keeps);
        log.Log.Close();

        using (var file = disk.Open(PathOf(9, ".log"), DiskOpenMode.ReadWrite))
            file.SetLength(file.Length - 64);
        if (!isShorter)
            disk.DeleteFile(PathOf(9, ".log"));

        Assert.Equal(CorruptionKind.Missing, new LogHarness(disk).Recovered.Corruption?.Kind);
    }

    [Fact]
    public async Task Readers_of_real_files_never_miss_a_batch_that_stays()
    {
        using var folder = new TemporaryFolder();
        var log = Filled(new PosixDisk(folder.Path), segments: 12, tailBytes: 1);
        var writer = Task.Run(
            () => Array.ForEach([1, 2, 3, 4, 5, 6, 7], rest => log.Rewrite(index => index % 8 != rest)),
            TestContext.Current.CancellationToken
        );

        for (var i = 0; i < 6 || !writer.IsCompleted; i++)
        {
            var index = 8 * (1 + (i % 6));
            using var batches = new BatchLease();
            log.Log.Read(new Offset(2 * (index - 1)), log.Log.EndOffset, 4000, atLeastOne: true, batches);
            Assert.Equal(index - 1, batches.Batches[0].Span[^1]);
            Assert.Equal(batches.FirstOffset, log.Log.FindOffsetByTime(10 * index, log.Log.EndOffset)?.BaseOffset);
        }

        await writer;
        log.Log.Close();
    }

    private static bool Keeps(long index) => index is 6 or 8 or 15;

    /// <summary>Runs a test on a new log for each operation by which a pass changes the disk.</summary>
    private static void AtEveryChange(Action<SimulatedDisk, LogHarness, int> test)
    {
        var disk = new SimulatedDisk(8);
        var log = Filled(disk);
        var points = 0;
        disk.BeforeChange = (_, _) => points++;
        log.Rewrite(Keeps);
        Assert.True(points > 20);
        for (var point = 0; point < points; point++)
        {
            var fresh = new SimulatedDisk(8);
            test(fresh, Filled(fresh), point);
        }
    }

    private static void Act(LogHarness log, string action)
    {
        switch (action)
        {
            case "roll":
                log.Roll();
                break;
            case "trim into":
                log.Log.TrimTo(new LogIndex(5));
                break;
            case "trim between":
                log.Log.TrimTo(new LogIndex(9));
                break;
            case "truncate":
                log.Log.TruncateFrom(new LogIndex(17));
                break;
            case "reset":
                log.Log.ResetTo(log.Log.DescribeState(default), 1);
                break;
            default:
                Assert.Contains(log.Shape(), Stages);
                break;
        }
    }

    /// <summary>
    /// Asserts that the log still works, has all retained entries, and is the same on disk and in memory.
    /// </summary>
    private static void AssertSettles(SimulatedDisk disk, LogHarness log)
    {
        log.AppendData(4);
        log.Flush();
        Assert.Empty(log.Failures);
        AssertNoDraft(disk);
        var (contents, entries) = (log.Contents(), log.Shape().Split(' '));
        Assert.All(Enumerable.Range(1, 16).Where(index => Keeps(index) && index >= log.Log.FirstIndex.Value), index =>
            Assert.Contains($"{index}", entries)
        );
        disk.Crash(CrashMode.LosingAllUnsynced);
        Assert.Equal(contents, Reopened(disk).Contents());
    }
}
