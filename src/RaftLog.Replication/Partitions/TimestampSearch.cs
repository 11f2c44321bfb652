using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>Finds records by their time. Blocks.</summary>
/// <param name="log">Where.</param>
/// <param name="start">The first offset that may be found.</param>
/// <param name="end">The exclusive end of those that may.</param>
internal readonly struct TimestampSearch(PartitionLog log, Offset start, Offset end)
{
    /// <summary>How far a compressed batch is unpacked to look for a timestamp; it was validated under a lower bound when it came in.</summary>
    private const int DecompressedBytesMax = 128 << 20;

    /// <summary>The smallest timestamp a record can have: its producer gave none.</summary>
    private const long NoTimestampMs = -1;

    /// <summary>The first record at or after <paramref name="timestampMs"/>; null when there is none.</summary>
    internal TimestampLookup? FindFirst(long timestampMs) => log.FindOffsetByTime(timestampMs, end) is { } candidate
        ? Scan(Offset.Max(candidate.BaseOffset, start), timestampMs)
        : null;

    /// <summary>The record with the largest timestamp, the first of several (KIP-734); null when there is none.</summary>
    /// <remarks>
    /// A few look-ups by time in place of a walk over segments. The largest timestamp in the log is known; while its record is not committed yet,
    /// the largest that is gets closed in on, from above: what is not committed is young.
    /// </remarks>
    internal TimestampLookup? FindMax()
    {
        TimestampLookup? best = null;
        var latestMs = log.MaxTimestampMs; // no readable record is later
        var backMs = 0L;
        while (best is not { } found || found.TimestampMs < latestMs)
        {
            var probeMs = best is { } known
                ? known.TimestampMs + 1 + ((latestMs - (known.TimestampMs + 1)) / 2)
                : Math.Max(latestMs - backMs, NoTimestampMs);
            if (log.FindOffsetByTime(probeMs, end) is { } candidate)
            {
                // Without such a record there, the first one is trimmed: the index would lead to it again and again.
                best = Scan(Offset.Max(candidate.BaseOffset, start), probeMs, batchesMax: 1);
                if (best is null) return WalkToMax();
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
            catch (LogCorruptException e) when (e.Damage.EndOffset > from)
            {
                // What cannot be read cannot be found: the next one that can is.
                from = e.Damage.EndOffset;
            }
        }

        return batches;
    }

    private TimestampLookup? Scan(Offset from, long timestampMs, int batchesMax = int.MaxValue)
    {
        for (var i = 0; i < batchesMax && from < end; i++)
        {
            using var batches = ReadOne(from, end);
            if (batches.Batches.Count == 0) return null;
            var batch = batches.Batches[0].Span;
            var fault = RecordSearch.FindFirstAtOrAfter(batch, timestampMs, from, DecompressedBytesMax, out var found);
            if (fault == RecordFault.None && found is { } record) return Describe(batch, record);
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
            // A segment whose maximum is no larger than what was found cannot hold an earlier record only if it comes later.
            if (best is { } known && segments[i].MaxTimestampMs < known.TimestampMs) continue;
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
            if (batches.Batches.Count == 0) return best;
            var batch = batches.Batches[0].Span;
            var max = new RecordBatchHeader(batch).MaxTimestamp;
            var isBetter = best is not { } known || max > known.TimestampMs || (max == known.TimestampMs && from < known.Offset);
            if (isBetter && RecordSearch.FindMaxTimestamp(batch, from, DecompressedBytesMax, out var found) == RecordFault.None
                && found is { } record && (best is not { } old || record.TimestampMs > old.TimestampMs
                    || (record.TimestampMs == old.TimestampMs && record.Offset < old.Offset)))
            {
                best = Describe(batch, record);
            }

            from = batches.EndOffset;
        }

        return best;
    }
}
