using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>The files that a crash leaves in a log's folder: temporary files, and files of deleted segments.</summary>
internal static class OrphanFiles
{
    /// <summary>Deletes the orphans among <paramref name="names"/>, without syncing the folder.</summary>
    /// <returns>True if there were any.</returns>
    internal static bool Delete(SegmentFiles files, IReadOnlyList<string> names, List<Segment> segments)
    {
        var deleted = false;
        var firstIndexes = segments.Select(static segment => segment.FirstIndex).ToHashSet();
        foreach (var name in names)
        {
            var belongsToSegment =
                SegmentNames.TryParse(name, SegmentNames.SnapshotSuffix, out var first)
                || SegmentNames.TryParse(name, SegmentNames.IndexSuffix, out first)
                || SegmentNames.TryParse(name, SegmentNames.TimeIndexSuffix, out first)
                || SegmentNames.TryParse(name, SegmentNames.LogSuffix + FailedSync.Suffix, out first);
            var isOrphan = belongsToSegment
                ? !firstIndexes.Contains(first)
                : name.EndsWith(SegmentNames.TemporarySuffix, StringComparison.Ordinal);
            if (!isOrphan)
                continue;
            files.Disk.DeleteFile($"{files.Directory}/{name}");
            deleted = true;
        }

        return deleted;
    }
}
