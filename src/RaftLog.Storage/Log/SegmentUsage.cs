using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log;

/// <summary>The disk space that one segment takes.</summary>
/// <param name="End">The exclusive end of its offsets.</param>
/// <param name="Bytes">The size of its entries, with an estimate of its indexes.</param>
/// <param name="SnapshotBytes">The size of its snapshot; 0 without one.</param>
/// <param name="LastAppendTimeMs">The append time of its last entry; -1 when it is empty.</param>
public readonly record struct SegmentUsage(Offset End, long Bytes, long SnapshotBytes, long LastAppendTimeMs)
{
    /// <summary>The segment's files without the snapshot: the entries and two indexes.</summary>
    public const int Files = 3;

    /// <summary>The least space that a segment takes: a block for each of those files and for the snapshot.</summary>
    public const int BytesMin = (Files + 1) * IDiskFile.BlockBytes;

    private const int IndexRowBytes = 32;

    /// <summary>Opens each snapshot once in its lifetime. Blocks.</summary>
    internal static SegmentUsage[] Measure(LogState state, SegmentFiles files, LogOptions options)
    {
        Segment[] segments;
        Offset end;
        lock (state.Gate)
            (segments, end) = (state.Segments, state.EndOffset);
        var usage = new SegmentUsage[segments.Length];
        for (var i = segments.Length - 1; i >= 0; end = segments[i--].BaseOffset)
        {
            var segment = segments[i];
            if (segment is { HasSnapshot: true, IsOnDisk: true })
                segment.SnapshotBytes ??= files.Disk.TryGetLength(
                    files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix)
                );
            var bytes = segment.LogicalBytes;
            var rows = Math.Min(bytes / Math.Max(1, options.IndexIntervalBytes), end - segment.BaseOffset);
            usage[i] = new(end, bytes + (rows * IndexRowBytes), segment.SnapshotBytes ?? 0, segment.LastAppendTimeMs);
        }

        return usage;
    }
}
