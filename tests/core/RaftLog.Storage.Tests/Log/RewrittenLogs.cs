using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Maintenance;

namespace RaftLog.Storage.Tests.Log;

/// <summary>Test logs and helpers for segment rewrites.</summary>
internal static class RewrittenLogs
{
    /// <summary>
    /// Closed segments of four batches with two records each, and one batch behind them. Entry n has the time 10 n; the
    /// term rises at 7, 13, ….
    /// </summary>
    public static LogHarness Filled(IDisk disk, int segments = 4, long tailBytes = 1 << 20, long segmentBytes = 2048)
    {
        var log = new LogHarness(
            disk,
            LogHarness.SmallSegments with
            {
                SegmentBytes = segmentBytes,
            },
            tailBytes: tailBytes
        );
        for (var i = 0; i <= 4 * segments; i++)
        {
            if (i > 0 && i % 4 == 0)
                log.Roll((byte)i);
            log.AppendData(1 + (i / 6), records: 2, valueBytes: 300, timestampMs: 10 * (i + 1), fill: (byte)i);
        }

        log.Flush();
        return log;
    }

    public static EntryFilter Keeping(Func<long, bool> keeps) =>
        (in LogEntry entry, ReadOnlySpan<byte> _, out ReadOnlySpan<byte> replacement) =>
        {
            replacement = default;
            return keeps(entry.Index.Value) ? EntryAction.Keep : EntryAction.Drop;
        };

    public static LogRewrite Begin(this LogHarness log, EntryFilter filter, long mergeSpanMs = long.MaxValue) =>
        log.Log.Rewriter.Begin(
            log.Log.FirstIndex,
            log.Log.Rewriter.RewritableEnd(log.Log.LastIndex),
            filter,
            mergeSpanMs
        );

    public static RewriteStatus Finish(this LogRewrite rewrite)
    {
        using var pass = rewrite;
        RewriteStatus status;
        while ((status = pass.Step(500)) == RewriteStatus.More)
            continue;
        return status;
    }

    public static void Rewrite(this LogHarness log, Func<long, bool> keeps) =>
        Assert.Equal(RewriteStatus.Done, log.Begin(Keeping(keeps)).Finish());

    /// <summary>The entries by index, with each gap as <c>[first-last]</c>.</summary>
    public static string Shape(this LogHarness log)
    {
        var parts = new List<string>();
        log.Log.Replay(log.Log.FirstIndex, (in LogEntry entry, ReadOnlySpan<byte> _) =>
            parts.Add(entry.Kind == EntryKind.Gap ? $"[{entry.Index}-{entry.LastIndex}]" : $"{entry.Index}")
        );
        return string.Join(' ', parts);
    }

    public static long[] Starts(this LogHarness log) =>
        [.. log.Log.SegmentBoundaries.Select(static segment => segment.FirstIndex.Value)];

    public static string PathOf(long firstIndex, string suffix) => $"{LogHarness.Directory}/{firstIndex:D20}{suffix}";

    /// <summary>Opens the log, and asserts that it is intact and has no leftover rewrite files.</summary>
    public static LogHarness Reopened(IDisk disk)
    {
        var log = new LogHarness(disk);
        Assert.Null(log.Recovered.Corruption);
        AssertNoDraft(disk);
        return log;
    }

    public static void AssertNoDraft(IDisk disk) =>
        Assert.DoesNotContain(disk.ListFiles(LogHarness.Directory), static name =>
            name.Contains(".swap", StringComparison.Ordinal)
        );
}
