using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>Reads and validates the snapshot files of a log that is being recovered.</summary>
internal readonly struct SnapshotReader(SegmentFiles files, RaftGroupId group)
{
    /// <summary>
    /// Reads the snapshot that a segment starts from. Returns null if it is unreadable or does not match the segment.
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

    /// <summary>Classifies a snapshot that could not be read.</summary>
    internal CorruptionKind KindOf(string snapshotPath) =>
        WholeFile.TryRead(files.Disk, snapshotPath) is { } bytes && LogSnapshot.IsOfLaterVersion(bytes)
            ? CorruptionKind.UnsupportedFormat
            : CorruptionKind.BadSnapshot;

    /// <summary>Reads the snapshot of the entries before <paramref name="first"/>; null if unreadable.</summary>
    internal LogSnapshot? Read(string path, LogIndex first, out string problem)
    {
        problem = "the snapshot is missing";
        if (WholeFile.TryRead(files.Disk, path) is not { } bytes)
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
