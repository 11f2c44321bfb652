using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// A bitmask of the <see cref="RaftMessage"/> fields that follow the fixed part, in bit order. Fields with default
/// values are omitted. The bits are part of the wire format and are never reused.
/// </summary>
[Flags]
internal enum MessageFields : uint
{
    None = 0,
    ToReplica = 1 << 0,
    CampaignTerm = 1 << 1,
    PrevIndex = 1 << 2,
    PrevTerm = 1 << 3,
    LastIndex = 1 << 4,
    LastTerm = 1 << 5,
    CommitIndex = 1 << 6,
    MatchIndex = 1 << 7,
    AckableIndex = 1 << 8,
    HintIndex = 1 << 9,
    HintTerm = 1 << 10,
    Sequence = 1 << 11,
    ReadId = 1 << 12,
    Rejected = 1 << 13,
    Urgent = 1 << 14,
    Suspect = 1 << 15,
    SuspectNonce = 1 << 16,
    Snapshot = 1 << 17,
    SnapshotOffset = 1 << 18,
    SnapshotLength = 1 << 19,
    SnapshotDone = 1 << 20,
    Chunk = 1 << 21,
    All = (1 << 22) - 1,
}
