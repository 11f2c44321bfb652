using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Reading;

/// <summary>Finds records by timestamp. Blocks.</summary>
/// <param name="log">The log to search.</param>
/// <param name="start">The first offset to search.</param>
/// <param name="end">The exclusive end of the offsets to search.</param>
/// <param name="beforeSkip">Receives each corrupt range that the search skips, and may throw to end it.</param>
internal readonly struct TimestampSearch(PartitionLog log, Offset start, Offset end, Action<LogCorruption> beforeSkip)
{
    /// <summary>The smallest possible timestamp, which means that the producer set none.</summary>
    private const long NoTimestampMs = -1;

    /// <summary>The first record at or after <paramref name="timestampMs"/>; null when there is none.</summary>
    internal TimestampLookup? FindFirst(long timestampMs) =>
        log.FindOffsetByTime(timestampMs, end, beforeSkip) is { } candidate
            ? Scan(Offset.Max(candidate.BaseOffset, start), timestampMs)
            : null;

    /// <summary>Finds the first record with the largest timestamp (KIP-734), or null if there is none.</summary>
    /// <remarks>
    /// Uses a few time index lookups instead of scanning segments. The log's largest timestamp is known. If its record
    /// is uncommitted, the search works downward from that timestamp, because uncommitted records are recent.
    /// </remarks>
    internal TimestampLookup? FindMax()
    {
        TimestampLookup? best = null;
        // No readable record has a timestamp above latestMs.
        var latestMs = log.MaxTimestampMs;
        var backMs = 0L;
        while (best is not { } found || found.TimestampMs < latestMs)
        {
            var probeMs = best is { } known
                ? known.TimestampMs + 1 + ((latestMs - (known.TimestampMs + 1)) / 2)
                : Math.Max(latestMs - backMs, NoTimestampMs);
            if (log.FindOffsetByTime(probeMs, end, beforeSkip) is { } candidate)
            {
                // No match means that the indexed record was trimmed. The index would keep returning it, so fall back
                // to a scan.
                best = Scan(Offset.Max(candidate.BaseOffset, start), probeMs, batchesMax: 1);
                if (best is null)
                    return WalkToMax();
            }
            else if (probeMs == NoTimestampMs)
            {
                return null;
            }
            else
            {
                latestMs = probeMs - 1;
            }

            backMs = (backMs * 2) + 1;
        }

        return best;
    }

    private static TimestampLookup Describe(ReadOnlySpan<byte> batch, in FoundRecord record) =>
        new(record.Offset, record.TimestampMs, new Term(new RecordBatchHeader(batch).PartitionLeaderEpoch));

    private BatchLease ReadOne(Offset from, Offset until)
    {
        var batches = new BatchLease();
        while (from < until)
        {
            try
            {
                if (log.TryReadTail(from, until, 1, atLeastOne: true, batches) == LogReadStatus.NotInMemory)
                    log.Read(from, until, 1, atLeastOne: true, batches);
                return batches;
            }
            catch (LogCorruptException e) when (e.Corruption.EndOffset > from)
            {
                beforeSkip(e.Corruption);
                from = e.Corruption.EndOffset;
            }
        }

        return batches;
    }

    private TimestampLookup? Scan(Offset from, long timestampMs, int batchesMax = int.MaxValue)
    {
        for (var i = 0; i < batchesMax && from < end; i++)
        {
            using var batches = ReadOne(from, end);
            if (batches.Batches.Count == 0)
                return null;
            var batch = batches.Batches[0].Span;
            var fault = RecordSearch.FindFirstAtOrAfter(
                batch,
                timestampMs,
                from,
                RecordBatch.DecompressedBytesMax,
                out var found
            );
            if (fault == RecordFault.None && found is { } record)
                return Describe(batch, record);
            from = batches.EndOffset;
        }

        return null;
    }

    private TimestampLookup? WalkToMax()
    {
        TimestampLookup? best = null;
        var segments = log.SegmentBoundaries;
        for (var i = segments.Length - 1; i >= 0; i--)
        {
            // Skip a segment only if its largest timestamp is strictly smaller than the best so far. The scan runs
            // backward, and on a tie the earlier record wins.
            if (best is { } known && segments[i].MaxTimestampMs < known.TimestampMs)
                continue;
            var segmentEnd = i + 1 < segments.Length ? Offset.Min(segments[i + 1].BaseOffset, end) : end;
            best = MaxIn(Offset.Max(segments[i].BaseOffset, start), segmentEnd, best);
        }

        return best;
    }

    private TimestampLookup? MaxIn(Offset from, Offset until, TimestampLookup? best)
    {
        while (from < until)
        {
            using var batches = ReadOne(from, until);
            if (batches.Batches.Count == 0)
                return best;
            var batch = batches.Batches[0].Span;
            var max = new RecordBatchHeader(batch).MaxTimestamp;
            var isBetter =
                best is not { } known || max > known.TimestampMs || (max == known.TimestampMs && from < known.Offset);
            if (
                isBetter
                && RecordSearch.FindMaxTimestamp(batch, from, RecordBatch.DecompressedBytesMax, out var found)
                    == RecordFault.None
                && found is { } record
                && (
                    best is not { } old
                    || record.TimestampMs > old.TimestampMs
                    || (record.TimestampMs == old.TimestampMs && record.Offset < old.Offset)
                )
            )
            {
                best = Describe(batch, record);
            }

            from = batches.EndOffset;
        }

        return best;
    }
}
