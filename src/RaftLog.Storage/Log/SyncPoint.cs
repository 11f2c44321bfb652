using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>The log state that a background fsync covers.</summary>
/// <param name="File">The active segment's file.</param>
/// <param name="Segment">The active segment.</param>
/// <param name="Checkpoint">The written end of the log when the fsync began.</param>
/// <param name="Bytes">The number of unsynced bytes when the fsync began.</param>
/// <param name="Index">The segment's index, if it must be written after the fsync; otherwise null.</param>
internal sealed record SyncPoint(
    SharedFile File,
    Segment Segment,
    LogCheckpoint Checkpoint,
    long Bytes,
    EncodedIndex? Index
);

/// <summary>The two index files of a segment.</summary>
/// <param name="Time">The content of the <c>.timeindex</c> file.</param>
/// <param name="Offset">The content of the <c>.index</c> file.</param>
internal sealed record EncodedIndex(byte[] Time, byte[] Offset)
{
    internal static EncodedIndex Of(Segment segment, SegmentContent content) =>
        new(
            TimeIndexFile.Encode(segment.FirstIndex, segment.ChainSeed, content.Index.TimeRows),
            content.ToIndexFile(segment).Encode()
        );
}
