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
}
