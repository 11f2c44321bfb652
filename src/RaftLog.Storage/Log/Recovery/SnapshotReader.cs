using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>Reads and validates the snapshot files of a log that is being recovered. Read errors throw.</summary>
internal readonly struct SnapshotReader(SegmentFiles files, RaftGroupId group)
{
    /// <summary>
    /// Reads the snapshot that a segment starts from. Returns null if it is invalid or does not match the segment.
    /// </summary>
    internal LogSnapshot? Read(Segment segment, out string problem)
    {
        if (
            Read(files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix), segment.FirstIndex, out problem)
            is not { } snapshot
        )
            return null;
        if (snapshot.LastTerm == segment.PreviousTerm && snapshot.EndOffset == segment.BaseOffset)
            return snapshot;
        problem = "the snapshot belongs to another log";
        return null;
    }

    /// <summary>Reads the snapshot that a segment starts from, and classifies a failure instead of throwing.</summary>
    internal LogSnapshot? TryRead(Segment segment, out CorruptionKind kind, out string problem)
    {
        kind = CorruptionKind.BadSnapshot;
        try
        {
            if (Read(segment, out problem) is { } snapshot)
                return snapshot;
            var path = files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix);
            if (AtomicFile.TryRead(files.Disk, path, int.MaxValue) is { } bytes && LogSnapshot.IsOfLaterVersion(bytes))
                kind = CorruptionKind.UnsupportedFormat;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Io)
        {
            (kind, problem) = (CorruptionKind.UnreadableEnd, e.Reason);
        }

        return null;
    }

    /// <summary>Reads the snapshot of the entries before <paramref name="first"/>; null if invalid.</summary>
    internal LogSnapshot? Read(string path, LogIndex first, out string problem)
    {
        problem = "the snapshot is missing";
        if (AtomicFile.TryRead(files.Disk, path, int.MaxValue) is not { } bytes)
            return null;
        if (LogSnapshot.TryDecode(bytes, group, out problem) is not { } snapshot)
            return null;
        problem = "the snapshot's last index does not match its file name";
        if (snapshot.LastIndex != first - 1)
            return null;
        problem = "";
        return snapshot;
    }
}
