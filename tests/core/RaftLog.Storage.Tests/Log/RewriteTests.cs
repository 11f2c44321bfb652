using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Simulation;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;
using static RaftLog.Storage.Tests.Log.RewrittenLogs;

namespace RaftLog.Storage.Tests.Log;

/// <summary>A log's content and read results after closed segments are rewritten.</summary>
public class RewriteTests
{
    private readonly SimulatedDisk _disk = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_byte_limit_skips_gaps_and_applies_to_the_following_batches(bool areInNextSegment)
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, tailBytes: 1);
        for (var i = 0; i < 2000; i++)
            log.AppendData(1);
        if (areInNextSegment)
            log.Roll();
        for (var i = 0; i < 40; i++)
            log.AppendData(1, valueBytes: 100_000);
        if (!areInNextSegment)
            log.Roll();
        log.Flush();

        log.Rewrite(static index => index > 2000);

        Assert.Equal(2010, log.Log.LimitBytes(new LogIndex(1), log.Log.LastIndex, 1 << 20).Value);
        log.Log.Close();
        Assert.Equal(2010, Reopened(disk).Log.LimitBytes(new LogIndex(1), new LogIndex(2040), 1 << 20).Value);
    }

    [Fact]
    public void The_log_does_not_keep_the_filter_of_an_ended_pass_alive()
    {
        var log = Filled(_disk);

        var keys = RewriteWithKeys(log);
        GC.Collect();

        Assert.False(keys.IsAlive);
        GC.KeepAlive(log);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference RewriteWithKeys(LogHarness log)
        {
            HashSet<long> keys = [3];
            log.Rewrite(keys.Contains);
            return new WeakReference(keys);
        }
    }

    [Fact]
    public void Dropped_entries_become_one_gap_for_each_term_and_all_else_stays_as_it_was()
    {
        var log = Filled(_disk, segmentBytes: 1 << 20);
        var (before, terms) = (log.Contents(), log.Log.Epochs.Rows.ToArray());

        log.Rewrite(static index => index is 3 or 15);

        Assert.Equal("[1-2] 3 [4-6] [7-12] [13-14] 15 [16-16] 17", log.Shape());
        Assert.Equal([before[2], before[14], before[16]], log.Contents().Intersect(before));
        Assert.Equal([1, 17], log.Starts());
        var (contents, segments) = (log.Contents(), log.Log.SegmentBoundaries);
        var opened = new LogHarness(_disk, checkpoint: log.Log.Close());
        Assert.Equal(contents, opened.Contents());
        Assert.Equal(segments, opened.Log.SegmentBoundaries);
        Assert.Equal(terms, opened.Log.Epochs.Rows.ToArray());
        Assert.Equal(7, _disk.ListFiles(LogHarness.Directory).Count);
    }

    [Theory]
    [InlineData(1, ".index")]
    [InlineData(1, ".timeindex")]
    [InlineData(17, ".snapshot")]
    public void Size_times_and_terms_are_known_without_a_side_file(long segment, string suffix)
    {
        var log = Filled(_disk, segmentBytes: 1 << 20);
        log.Rewrite(static index => index == 3);
        log.Log.Close();
        _disk.DeleteFile(PathOf(segment, suffix));

        var opened = Reopened(_disk).Log;

        var first = opened.SegmentBoundaries[0];
        Assert.Equal(
            (128 + (5 * 64) + 361, 30, 5015, true),
            (first.Bytes, first.NewestTimeMs, first.LastAppendTimeMs, first.IsRewritten)
        );
        Assert.Equal(new Term(2), opened.TermAt(new LogIndex(9)));
    }

    [Fact]
    public void The_header_of_a_rewritten_segment_is_as_documented()
    {
        var log = Filled(_disk);
        log.Rewrite(static index => index == 3);
        log.Rewrite(static _ => false);

        using var file = _disk.Open(PathOf(1, ".log"), Storage.Disks.DiskOpenMode.Read);
        var header = new byte[128];
        file.Read(header, 0);

        Assert.Equal("02008000", Convert.ToHexString(header, 12, 4));
        Assert.Equal("02000000" + "1100000000000000" + "4001000000000000", Convert.ToHexString(header, 108, 20));
        byte[] seeded =
        [
            .. header[16..36],
            .. header[60..64],
            .. header[40..48],
            .. header[64..72],
            .. header[108..112],
        ];
        Assert.Equal(Crc32C.Compute(seeded), BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(56)));
    }

    [Fact]
    public void Configurations_stay_and_so_does_what_lies_outside_the_range()
    {
        var log = new LogHarness(_disk);
        log.AppendData(1);
        log.AppendNoOp(1);
        log.AppendCommand(1, 7);
        log.AppendConfiguration(1, 8);
        log.AppendData(1);
        log.AppendData(1);
        log.Roll();
        log.Flush();

        log.Log.Rewriter.Begin(new LogIndex(2), new LogIndex(6), Keeping(static _ => false)).Finish();

        Assert.Equal("1 [2-3] 4 [5-5] 6", log.Shape());
    }

    [Fact]
    public void Only_what_is_committed_and_followed_by_a_snapshot_on_disk_may_be_rewritten()
    {
        var log = Filled(_disk);
        log.Log.RollWithoutSnapshot(1);
        log.AppendData(3);
        log.Flush();
        log.Roll();

        Assert.Equal((1, 5, 17), (End(3), End(4), End(18)));
        log.Flush();
        Assert.Equal(19, End(18));

        long End(long committed) => log.Log.Rewriter.RewritableEnd(new LogIndex(committed)).Value;
    }

    [Fact]
    public void Segments_in_which_nothing_changes_are_left_alone()
    {
        var log = Filled(_disk);

        log.Rewrite(static index => index != 6);

        Assert.Equal(
            [false, true, false, false, false],
            log.Log.SegmentBoundaries.Select(static segment => segment.IsRewritten)
        );
        log.Log.Close();
        Assert.Equal([1, 5, 9, 13, 17], Reopened(_disk).Starts());
    }

    [Fact]
    public void Records_are_not_merged_with_much_younger_ones()
    {
        var log = Filled(_disk, segmentBytes: 1 << 20);

        log.Begin(Keeping(static _ => true), mergeSpanMs: 70).Finish();

        Assert.Equal([1, 9, 17], log.Starts());
    }

    [Theory]
    [InlineData(0, 34, 4, 6, 2)]
    [InlineData(7, 34, 32, 34, 2)]
    [InlineData(7, 32, 24, 32, 0)]
    [InlineData(13, 20, 13, 20, 0)]
    public void A_read_in_a_gap_gets_the_next_batch_or_an_empty_one_that_leads_to_the_end(
        long from,
        long end,
        long first,
        long next,
        int records
    )
    {
        var log = Filled(_disk);
        log.Rewrite(static index => index == 3);
        using var entries = new EntryLease();
        log.Log.ReadEntries(log.Log.FirstIndex, log.Log.LastIndex, 1 << 20, entries);
        var follower = new LogHarness(new SimulatedDisk(2)).Log;
        follower.Append([.. entries.Entries]);
        using BatchLease fromDisk = new(),
            fromMemory = new();

        Assert.Equal(
            LogReadStatus.NotInMemory,
            log.Log.TryReadTail(new Offset(from), new Offset(end), 1, true, fromDisk)
        );
        log.Log.Read(new Offset(from), new Offset(end), 1, true, fromDisk);
        follower.TryReadTail(new Offset(from), new Offset(end), 1, true, fromMemory);

        var batch = Assert.Single(fromDisk.Batches).ToArray();
        var header = new RecordBatchHeader(batch);
        Assert.Equal(
            (first, next, records),
            (header.BaseOffset.Value, first + header.LastOffsetDelta + 1, header.RecordsCount)
        );
        Assert.True(RecordBatch.HasValidCrc(batch));
        Assert.Equal(batch, Assert.Single(fromMemory.Batches).ToArray());
    }

    [Fact]
    public void Reads_by_offset_and_by_time_pass_over_gaps_and_emptied_batches()
    {
        var log = Filled(_disk);
        log.Begin(
                static (in LogEntry entry, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> replacement) =>
                {
                    byte[] emptied = [.. payload[..57], 0, 0, 0, 0];
                    BinaryPrimitives.WriteInt32BigEndian(emptied.AsSpan(8), 49);
                    BinaryPrimitives.WriteUInt32BigEndian(emptied.AsSpan(17), RecordBatch.ComputeCrc(emptied));
                    replacement = emptied;
                    return entry.Index.Value switch
                    {
                        5 => EntryAction.Replace,
                        9 => EntryAction.Keep,
                        _ => EntryAction.Drop,
                    };
                }
            )
            .Finish();
        using var batches = new BatchLease();

        Assert.Equal(
            LogReadStatus.Empty,
            log.Log.Read(Offset.Zero, log.Log.EndOffset, 100, atLeastOne: false, batches)
        );
        log.Log.Read(Offset.Zero, log.Log.EndOffset, 1, atLeastOne: true, batches);

        Assert.Equal("[1-4] 5 [6-6] [7-8] 9 [10-12] [13-16] 17", log.Shape());
        Assert.Equal(16, batches.FirstOffset.Value);
        Assert.Equal(16, log.Log.FindOffsetByTime(20, log.Log.EndOffset)?.BaseOffset.Value);
        Assert.Equal(32, log.Log.FindOffsetByTime(91, log.Log.EndOffset)?.BaseOffset.Value);
    }

    [Fact]
    public void A_replacement_with_other_offsets_is_refused()
    {
        var log = Filled(_disk);
        var before = log.Contents();

        Assert.Throws<InvariantBrokenException>(() =>
            log.Begin(
                    static (in LogEntry entry, ReadOnlySpan<byte> _, out ReadOnlySpan<byte> replacement) =>
                    {
                        var batch = new byte[80];
                        LogHarness.WriteBatch(batch, entry.BaseOffset, entry.Term.Value, records: 1, 0, 0);
                        replacement = batch;
                        return EntryAction.Replace;
                    }
                )
                .Finish()
        );

        Assert.Equal(before, log.Contents());
    }

    [Fact]
    public void A_scan_resumes_where_it_stopped_and_skips_trimmed_entries()
    {
        var log = Filled(_disk);
        var seen = new List<long>();

        Assert.Equal(3, Scan(1, 500));
        log.Log.TrimTo(new LogIndex(5));
        Assert.Equal(9, Scan(3, 1 << 20, stopAt: 9));
        Assert.Equal(10, Scan(9, 1));
        Assert.Equal(12, Scan(10, 1 << 20));
        Assert.Equal([1, 2, 5, 6, 7, 8, 9, 10, 11], seen);

        long Scan(long from, long bytesMax, long stopAt = 0) =>
            log
                .Log.Rewriter.Scan(
                    new LogIndex(from),
                    new LogIndex(12),
                    bytesMax,
                    (in LogEntry entry, ReadOnlySpan<byte> _) =>
                    {
                        if (entry.Index.Value != stopAt)
                            seen.Add(entry.Index.Value);
                        return entry.Index.Value != stopAt;
                    }
                )
                .Value;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_progress_note_survives_a_restart_but_not_the_deletion_of_its_segments(bool isReset)
    {
        var log = Filled(_disk);
        log.Log.Rewriter.SaveProgress([1, 2], log.Log.Generation);
        log.Log.Close();
        log = Reopened(_disk);
        var generation = log.Log.Generation;
        Assert.Equal([1, 2], log.Log.Rewriter.ReadProgress());

        if (isReset)
            log.Log.ResetTo(log.Log.ReadSnapshot(new LogIndex(9))!, 1);
        else
            log.Log.TruncateFrom(new LogIndex(10));
        log.Flush();
        log.Log.Rewriter.SaveProgress([3], generation);

        Assert.Null(log.Log.Rewriter.ReadProgress());
    }
}
