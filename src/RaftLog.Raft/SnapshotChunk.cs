using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>One received piece of a snapshot to write (Raft figure 13, rules 2 and 3).</summary>
/// <param name="Snapshot">The snapshot it belongs to.</param>
/// <param name="Offset">
/// The chunk's byte position in the snapshot. 0 starts a new file and discards any incomplete file.
/// </param>
/// <param name="Bytes">The bytes, as passed to <see cref="RaftNode.Step"/> in the same pump; null when empty.</param>
public readonly record struct SnapshotChunk(SnapshotDescriptor Snapshot, long Offset, Payload? Bytes)
{
    /// <summary>The byte position of the next chunk.</summary>
    public long EndOffset => Offset + (Bytes?.Length ?? 0);
}
