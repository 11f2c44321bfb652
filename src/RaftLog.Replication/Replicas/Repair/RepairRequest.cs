using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// The fields of a <see cref="RaftMessageKind.RepairRequest"/> (docs/internals/replication-protocol.md, Repair).
/// </summary>
/// <param name="From">The first entry wanted.</param>
/// <param name="Last">The last entry wanted. The response may end earlier.</param>
/// <param name="Anchor">
/// An entry after the range that the source must have too, which makes both logs equal up to there; null if the terms
/// in the range are certain. A source that has the entry returns its index in the response.
/// </param>
/// <param name="CleanedEnd">
/// The source must be compacted up to this offset, or its entries could bring deleted records back.
/// </param>
internal readonly record struct RepairRequest(
    LogIndex From,
    LogIndex Last,
    (LogIndex Index, Term Term)? Anchor,
    Offset CleanedEnd
)
{
    internal bool IsValid => From > LogIndex.Zero && Last >= From && !(Anchor?.Index <= Last);

    internal static RepairRequest Of(in RaftMessage message) =>
        new(
            message.PrevIndex + 1,
            message.LastIndex,
            message.HintIndex > LogIndex.Zero ? (message.HintIndex, message.HintTerm) : null,
            message.CleanedEnd
        );

    /// <summary>
    /// The envelope of a request or response. Its term is 0, so a broker that does not know this message kind drops the
    /// message as stale.
    /// </summary>
    internal static RaftMessage Envelope(RaftMessageKind kind, RaftNode sender, Member to, long sequence) =>
        MessageEnvelope.Of(kind, sender, to) with
        {
            Term = Term.Zero,
            Sequence = sequence,
        };

    internal RaftMessage ToMessage(RaftNode sender, Member to, long sequence) =>
        Envelope(RaftMessageKind.RepairRequest, sender, to, sequence) with
        {
            PrevIndex = From - 1,
            LastIndex = Last,
            HintIndex = Anchor?.Index ?? LogIndex.Zero,
            HintTerm = Anchor?.Term ?? Term.Zero,
            CleanedEnd = CleanedEnd,
        };
}
