using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// The message type of a row in a <see cref="FrameType.Beats"/> frame. The values are part of the wire format.
/// </summary>
internal enum BeatKind : byte
{
    None = 0,
    Acknowledgement = 1,
    Heartbeat = 2,
    HeartbeatResponse = 3,
}

/// <summary>
/// The compact form of the most frequent messages: heartbeats, heartbeat responses and append acknowledgements.
/// </summary>
internal struct Beat
{
    internal BeatKind Kind;
    internal bool IsSuspect;
    internal RaftGroupId Group;
    internal Guid FromReplica;
    internal Guid ToReplica;
    internal int Term;
    internal long LastIndex;
    internal long MatchIndex;
    internal long AckableIndex;
    internal long CommitIndex;
    internal long Sequence;
    internal long SuspectNonce;

    /// <summary>
    /// Converts a message to a row. Returns false if that would lose information; the message is then sent in full.
    /// </summary>
    internal static bool TryFrom(RaftGroupId group, in RaftMessage message, out Beat beat)
    {
        beat = default;
        beat.Kind = message.Kind switch
        {
            RaftMessageKind.AppendEntriesResponse => BeatKind.Acknowledgement,
            RaftMessageKind.Heartbeat => BeatKind.Heartbeat,
            RaftMessageKind.HeartbeatResponse => BeatKind.HeartbeatResponse,
            _ => BeatKind.None,
        };
        if (beat.Kind == BeatKind.None)
            return false;
        beat.Group = group;
        beat.FromReplica = message.FromReplica;
        beat.ToReplica = message.ToReplica;
        beat.Term = message.Term.Value;
        beat.LastIndex = message.LastIndex.Value;
        beat.MatchIndex = message.MatchIndex.Value;
        beat.AckableIndex = message.AckableIndex.Value;
        beat.CommitIndex = message.CommitIndex.Value;
        beat.Sequence = message.Sequence;
        beat.IsSuspect = message.Suspect;
        beat.SuspectNonce = message.SuspectNonce;

        // Converting the row back and comparing it with the message ensures that no field is lost, even if a later
        // version of the Raft core sets more fields.
        return beat.ToMessage(message.From, message.To) == message;
    }

    internal readonly RaftMessage ToMessage(NodeId from, NodeId to) =>
        new()
        {
            Kind = Kind switch
            {
                BeatKind.Acknowledgement => RaftMessageKind.AppendEntriesResponse,
                BeatKind.Heartbeat => RaftMessageKind.Heartbeat,
                _ => RaftMessageKind.HeartbeatResponse,
            },
            From = from,
            To = to,
            FromReplica = FromReplica,
            ToReplica = ToReplica,
            Term = new Term(Term),
            LastIndex = new LogIndex(LastIndex),
            MatchIndex = new LogIndex(MatchIndex),
            AckableIndex = new LogIndex(AckableIndex),
            CommitIndex = new LogIndex(CommitIndex),
            Sequence = Sequence,
            Suspect = IsSuspect,
            SuspectNonce = SuspectNonce,
        };

    /// <summary>
    /// True if this row carries all the information of the unsent row <paramref name="earlier"/>, so that only this row
    /// must be sent.
    /// </summary>
    /// <remarks>
    /// Dropping the earlier row is equivalent to message loss, so it is always safe for Raft. The conditions ensure
    /// that nothing a replica waits for is lost. Both rows must have the same replicas and term. The sequence must not
    /// decrease, so this row confirms every read and lease that the earlier row confirms. The match, ackable and commit
    /// indexes must not decrease, so the in-flight window and the commit index advance at least as far as with the
    /// earlier row. The last index must not decrease and the suspect state must be equal, so a response sent after a
    /// refill cannot hide evidence of a lost log tail.
    /// </remarks>
    internal readonly bool Supersedes(in Beat earlier) =>
        Kind == earlier.Kind
        && Group == earlier.Group
        && Term == earlier.Term
        && FromReplica == earlier.FromReplica
        && ToReplica == earlier.ToReplica
        && Sequence >= earlier.Sequence
        && MatchIndex >= earlier.MatchIndex
        && AckableIndex >= earlier.AckableIndex
        && CommitIndex >= earlier.CommitIndex
        && LastIndex >= earlier.LastIndex
        && IsSuspect == earlier.IsSuspect
        && SuspectNonce == earlier.SuspectNonce;
}
