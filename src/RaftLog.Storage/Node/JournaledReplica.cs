using RaftLog.Primitives;

namespace RaftLog.Storage.Node;

/// <summary>What is true of a replica besides its hard state.</summary>
[Flags]
public enum ReplicaFlags : byte
{
    /// <summary>Nothing special: acknowledged entries are fsynced.</summary>
    None = 0,

    /// <summary>It acknowledges from memory (<c>raftlog.durability=quorum-memory</c>): a power cut can take acknowledged entries.</summary>
    MemoryDurability = 1,

    /// <summary>It may have lost acknowledged entries: its vote makes no majority until a leader has refilled it (ADR 0006).</summary>
    Suspect = 2,

    /// <summary>Its log has been written to: a replica whose log is gone is damaged, never new and empty.</summary>
    HasLog = 4,

    /// <summary>
    /// Its log is being filled again, because it was lost, set aside, or went back in time: what it holds may be older than any configuration that still
    /// counts, so it does not campaign, and its vote counts only in a unanimous election (ADR 0028).
    /// </summary>
    Refilling = 8,
}

/// <summary>The hard state of one replica.</summary>
/// <param name="Term">The highest term it has seen; never decreases.</param>
/// <param name="Vote">Whom it voted for in that term, or <see cref="NodeId.None"/>; never changes once cast.</param>
/// <param name="ReplicaUuid">Tells this copy from an earlier one of the same group on the same node.</param>
/// <param name="Flags">Durability level and suspicion.</param>
public readonly record struct JournaledReplica(Term Term, NodeId Vote, Guid ReplicaUuid, ReplicaFlags Flags)
{
    /// <summary>
    /// True when this may replace <paramref name="earlier"/>: another copy, or a term no lower and, in the same term, no other vote
    /// (Raft §5.2: at most one vote per term).
    /// </summary>
    public bool MayFollow(in JournaledReplica earlier) =>
        ReplicaUuid != earlier.ReplicaUuid
        || Term > earlier.Term
        || (Term == earlier.Term && (earlier.Vote.IsNone || earlier.Vote == Vote));
}
