using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>A group as it was found on disk, or as it begins: the log, with the state machine already brought up to its end.</summary>
/// <param name="Log">The opened log.</param>
/// <param name="Restored">What the core starts from.</param>
/// <param name="Flags">What the journal noted of the replica.</param>
/// <param name="IsDamaged">True when the log is damaged: it is kept as it is, never served, never voted with.</param>
internal sealed record RecoveredReplica(PartitionLog Log, RestoredState Restored, ReplicaFlags Flags, bool IsDamaged)
{
    /// <summary>The configuration the group was created with: in force until the log says otherwise.</summary>
    internal required RaftConfiguration Initial { get; init; }

    /// <summary>Where a snapshot from a leader is gathered.</summary>
    internal required IncomingSnapshot Incoming { get; init; }

    /// <summary>The replay that restored the state.</summary>
    internal required StateReplay Replay { get; init; }

    /// <summary>Places that do not read back, and that the log is used in spite of.</summary>
    internal IReadOnlyList<LogDamage> PassedOver { get; init; } = [];

    /// <summary>True if the log is in use although its corruption may hide the current members.</summary>
    internal bool MayLackConfiguration { get; init; }

    /// <summary>True for a damaged log that stays as it is until another replica leads, which then sends everything again.</summary>
    internal bool AwaitsLeader { get; init; }

    /// <summary>The members by another account than the log's.</summary>
    internal ReportedMembers? Reported { get; init; }

    /// <summary>The log that had been open in this process before; null when there was none.</summary>
    internal PartitionLog? Failed { get; init; }

    /// <summary>False while the term and the vote it starts from may not be durable yet.</summary>
    internal required bool IsOnRecord { get; init; }
}
