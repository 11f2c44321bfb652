using RaftLog.Primitives;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tiering;

/// <summary>The segment or evicted object of a record, as retention sees it. Computed without I/O.</summary>
/// <param name="NewestTimeMs">The time that retention compares; negative if there is none.</param>
/// <param name="LaterBytes">The size of the later objects and segments.</param>
public readonly record struct RecordExpiry(long NewestTimeMs, long LaterBytes)
{
    /// <summary>
    /// Returns the share of the nearer retention limit that is used. Retention deletes the record at 1.
    /// </summary>
    public double RetentionUsed(PartitionSettings settings, long nowMs)
    {
        if (!settings.DeletesOldSegments)
            return 0;
        var byTime =
            settings.RetentionMs < 0 || NewestTimeMs < 0
                ? 0
                : (double)(nowMs - NewestTimeMs) / Math.Max(1, settings.RetentionMs);
        var bySize = settings.RetentionBytes < 0 ? 0 : (double)LaterBytes / Math.Max(1, settings.RetentionBytes);
        return Math.Max(byTime, bySize);
    }

    internal static RecordExpiry Of(Offset offset, RemoteCatalog catalog, SegmentBoundary[] segments)
    {
        var local = Array.FindLastIndex(segments, each => each.BaseOffset <= offset);
        var laterBytes = segments.Skip(local + 1).Sum(static each => each.Bytes);
        if (local >= 0)
            return new(segments[local].NewestTimeMs, laterBytes);
        var rows = catalog.Rows.Where(row => row.End.Offset > offset).ToList();
        var evicted = rows.Skip(1).Where(row => row.End.Offset <= segments[0].BaseOffset);
        return new(rows.FirstOrDefault()?.NewestTimeMs ?? -1, laterBytes + evicted.Sum(static row => row.Bytes));
    }
}
