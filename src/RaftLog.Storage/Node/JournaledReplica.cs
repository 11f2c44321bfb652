using RaftLog.Primitives;

namespace RaftLog.Storage.Node;

/// <summary>Flags that are persisted with a replica's hard state.</summary>
[Flags]
public enum ReplicaFlags : byte
{
    /// <summary>The default: acknowledged entries are fsynced.</summary>
    None = 0,

    /// <summary>
    /// The replica acknowledges from memory (<c>raftlog.durability=quorum-memory</c>), so a power failure can lose
    /// acknowledged entries.
    /// </summary>
    MemoryDurability = 1,

    /// <summary>
    /// The replica may have lost acknowledged entries. Its vote does not count towards a majority until a leader has
    /// refilled it (ADR 0006).
    /// </summary>
    Suspect = 2,

    /// <summary>The log has been written to, so a missing log means data loss rather than a new replica.</summary>
    HasLog = 4,

    /// <summary>
    /// The log is being refilled because it was lost, quarantined or rolled back. Its configuration may be obsolete, so
    /// the replica does not campaign, and its vote counts only in a unanimous election (ADR 0028).
    /// </summary>
    Refilling = 8,
}

/// <summary>The hard state of one replica.</summary>
/// <param name="Term">The highest term it has seen; never decreases.</param>
/// <param name="Vote">
/// The node that the replica voted for in that term, or <see cref="NodeId.None"/>; never changes once cast.
/// </param>
/// <param name="ReplicaUuid">
/// Distinguishes this replica from earlier replicas of the same group on the same node.
/// </param>
/// <param name="Flags">The durability mode and the recovery state.</param>
public readonly record struct JournaledReplica(Term Term, NodeId Vote, Guid ReplicaUuid, ReplicaFlags Flags)
{
    /// <summary>
    /// True if this state may replace <paramref name="earlier"/>: it has a different replica uuid, a higher term, or
    /// the same term without changing a cast vote (Raft §5.2: at most one vote per term).
    /// </summary>
    public bool MayFollow(in JournaledReplica earlier) =>
        ReplicaUuid != earlier.ReplicaUuid
        || Term > earlier.Term
        || (Term == earlier.Term && (earlier.Vote.IsNone || earlier.Vote == Vote));
}
