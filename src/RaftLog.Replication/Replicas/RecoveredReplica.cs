using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>A recovered or newly created replica, with its state machine replayed to the log end.</summary>
/// <param name="Log">The opened log.</param>
/// <param name="Restored">The initial state of the Raft core.</param>
/// <param name="Flags">The replica's flags in the state journal.</param>
/// <param name="IsCorrupt">
/// True if the log is corrupt and unusable. It is left untouched, and the replica neither serves nor votes.
/// </param>
internal sealed record RecoveredReplica(PartitionLog Log, RestoredState Restored, ReplicaFlags Flags, bool IsCorrupt)
{
    /// <summary>The configuration the group was created with. It applies until the log contains a newer one.</summary>
    internal required RaftConfiguration Initial { get; init; }

    /// <summary>The replay that restored the state.</summary>
    internal required StateReplay Replay { get; init; }

    /// <summary>The corrupt ranges that recovery skipped; the log is used despite them.</summary>
    internal IReadOnlyList<LogCorruption> SkippedRanges { get; init; } = [];

    /// <summary>
    /// True if the log is closed only because it may hide a term or a membership change. An unclean election leaves
    /// no other voter, and so may choose this log.
    /// </summary>
    internal bool IsElectable { get; init; }

    /// <summary>True for a corrupt log that is left untouched until another replica leads and can refill it.</summary>
    internal bool AwaitsLeader { get; init; }

    /// <summary>True for a closed log whose corrupt entries another replica may supply, without a leader.</summary>
    internal bool AwaitsRepair { get; init; }

    internal required RecoveryHints Hints { get; init; }

    /// <summary>False if the initial term and vote may not be durable yet.</summary>
    internal required bool IsPersisted { get; init; }
}
