using RaftLog.Primitives;

namespace RaftLog.Replication.Mirroring;

/// <summary>The point from which a leader continues its copy. It includes uncommitted entries.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="End">The log end offset, which is the next offset to copy.</param>
/// <param name="State">The mirror state.</param>
/// <param name="LastBatch">The last copied batch that compaction has not changed.</param>
public sealed record MirrorPosition(Term Term, Offset Start, Offset End, MirrorState State, BatchFingerprint LastBatch)
{
    /// <summary>True if a copied transaction has no marker yet.</summary>
    public bool HasOpenTransaction { get; init; }

    /// <summary>
    /// Returns the log start offset for the next range. Copied records stay until a checkpoint trims them, because the
    /// groups' positions in this cluster are older than the source's.
    /// </summary>
    /// <param name="sourceStart">The source's log start offset. The copy must follow if it is behind that.</param>
    /// <param name="awaitsCheckpoint">False to trim at once.</param>
    public Offset StartFor(Offset sourceStart, bool awaitsCheckpoint) =>
        awaitsCheckpoint && sourceStart <= End ? Start : sourceStart;
}
