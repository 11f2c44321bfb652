using RaftLog.Primitives;

namespace RaftLog.Replication.Mirroring;

/// <summary>A range of the source's offsets. The offsets that no batch covers become gaps.</summary>
/// <param name="From">The position that the range continues. It is appended at no other.</param>
/// <param name="End">The exclusive end, at a batch boundary of the source.</param>
/// <param name="Batches">The batches that have records, in order, each with one payload reference.</param>
public sealed record MirroredRange(MirrorPosition From, Offset End, IReadOnlyList<Payload> Batches)
{
    /// <summary>The source's log start offset. It may lie within a batch, or beyond the range.</summary>
    public Offset SourceStart { get; init; }

    /// <summary>The mirror state that the range results in. Its phase is ignored.</summary>
    public MirrorState State { get; init; } = From.State;
}
