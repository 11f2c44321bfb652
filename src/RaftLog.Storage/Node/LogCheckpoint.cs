using RaftLog.Primitives;

namespace RaftLog.Storage.Node;

/// <summary>
/// The durable end of one replica's log at the time of a checkpoint. Recovery checks the log against it.
/// </summary>
/// <param name="SyncedIndex">The last index that was durable (inclusive).</param>
/// <param name="SegmentFirstIndex">
/// The first index of the segment <paramref name="Position"/> lies in, which names its file.
/// </param>
/// <param name="Position">The byte position, in that file, of the entry after <paramref name="SyncedIndex"/>.</param>
/// <param name="Chain">The chained CRC at that position.</param>
/// <param name="EndOffset">The log end offset at that position (exclusive).</param>
/// <param name="Term">The term of the entry at <paramref name="SyncedIndex"/>.</param>
public readonly record struct LogCheckpoint(
    LogIndex SyncedIndex,
    LogIndex SegmentFirstIndex,
    long Position,
    uint Chain,
    Offset EndOffset,
    Term Term
);
