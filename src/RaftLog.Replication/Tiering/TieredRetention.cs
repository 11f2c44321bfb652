using RaftLog.Primitives;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tiering;

/// <summary>The retention arithmetic of a partition whose oldest records are only in the object store. Pure.</summary>
/// <param name="catalog">The partition's objects.</param>
/// <param name="segments">The leader's segments, oldest first.</param>
/// <param name="logEnd">The leader's log end offset.</param>
/// <param name="nowMs">The wall clock. Null while it is untrusted, in which case nothing expires by age.</param>
internal readonly struct TieredRetention(RemoteCatalog catalog, SegmentBoundary[] segments, Offset logEnd, long? nowMs)
{
    /// <summary>Estimates the local bytes between two offsets, as if a segment's records had equal sizes.</summary>
    internal long BytesBetween(Offset from, Offset end)
    {
        var bytes = 0.0;
        for (var i = 0; i < segments.Length; i++)
        {
            var overlap = Offset.Min(EndOf(i), end) - Offset.Max(segments[i].BaseOffset, from);
            if (overlap > 0)
                bytes += (double)segments[i].Bytes * overlap / (EndOf(i) - segments[i].BaseOffset);
        }

        return (long)bytes;
    }

    /// <summary>
    /// Returns the end of the evicted objects that exceed the retention limits, where -1 is no limit. The size
    /// limit ignores the bytes that <paramref name="uncountedFrom"/> returns for the entries starting at an index.
    /// </summary>
    internal Offset LogStart(long retentionMs, long retentionBytes, Offset logStart, Func<LogIndex, long> uncountedFrom)
    {
        var (firstLocal, tieredEnd) = (segments[0].BaseOffset, catalog.End.Offset);

        // Objects and segments overlap. Both sums count no byte twice, so retention never deletes too much.
        var bytes = Math.Max(
            catalog.Bytes + segments.Where(each => each.BaseOffset >= tieredEnd).Sum(static each => each.Bytes),
            catalog.Rows.Where(row => row.End.Offset <= firstLocal).Sum(static row => row.Bytes)
                + segments.Sum(static each => each.Bytes)
        );
        foreach (var row in catalog.Rows)
        {
            bytes -= row.Bytes;
            var isExpired =
                row.End.Offset <= logStart
                || (retentionMs >= 0 && nowMs - row.NewestTimeMs > retentionMs)
                || (retentionBytes >= 0 && Math.Max(0, bytes - uncountedFrom(row.End.Index)) >= retentionBytes);
            if (!isExpired || row.Start.Offset >= firstLocal)
                break;
            logStart = Offset.Max(logStart, row.End.Offset);
        }

        return logStart;
    }

    /// <summary>
    /// Returns the end of the segments below <paramref name="limit"/> that exceed local retention; 0 if none. On
    /// a low disk, all closed segments do, and an active segment of at least <paramref name="objectBytes"/>.
    /// </summary>
    internal Offset LocalStart(TieringSettings settings, bool isDiskLow, Offset limit, int objectBytes)
    {
        var (start, bytes) = (Offset.Zero, segments.Sum(static segment => segment.Bytes));
        for (var i = 0; i < segments.Length && EndOf(i) <= limit; i++)
        {
            var segment = segments[i];
            bytes -= segment.Bytes;
            if (EndOf(i) == segment.BaseOffset)
                continue;

            // A closed segment also ages by its append time, so that a future timestamp cannot keep it on disk. The
            // active segment ages only by that time, so that a backfill of old records does not roll it at each upload.
            var isClosed = i + 1 < segments.Length;
            var appendedMs = segment.LastAppendTimeMs > 0 ? segment.LastAppendTimeMs : segment.NewestTimeMs;
            var isTooOld =
                nowMs - (isClosed ? Math.Min(segment.NewestTimeMs, appendedMs) : appendedMs)
                > settings.LocalRetentionMs;
            var isTooLarge = isClosed
                ? isDiskLow || bytes >= settings.LocalRetentionBytes
                : isDiskLow && segment.Bytes >= objectBytes;
            if (!isTooOld && !isTooLarge)
                break;
            start = EndOf(i);
        }

        return start;
    }

    private Offset EndOf(int segment) => segment + 1 < segments.Length ? segments[segment + 1].BaseOffset : logEnd;
}
