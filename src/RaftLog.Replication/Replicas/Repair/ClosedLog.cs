using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Knows whether recovery left a replica's log closed because of corruption, and what is needed to reopen a log.
/// </summary>
internal sealed class ClosedLog(RaftNode node, ReplicatedLog log, RecoveredReplica recovered)
{
    private readonly RecoveryHints _hints = recovered.Hints;

    /// <summary>True if the log is unusable until it is repaired or refilled. Thread-safe.</summary>
    internal bool IsClosed { get; } = recovered.AwaitsLeader || recovered.AwaitsRepair;

    /// <inheritdoc cref="RecoveredReplica.AwaitsLeader"/>
    internal bool AwaitsLeader { get; } = recovered.AwaitsLeader;

    /// <inheritdoc cref="RecoveredReplica.IsElectable"/>
    internal bool IsElectable { get; } = recovered.IsElectable;

    /// <summary>True once a leader is known, and the refill has been requested.</summary>
    internal bool HasLeaderContact { get; set; }

    /// <summary>True while the closed replica still processes messages.</summary>
    internal bool IsWaiting => IsClosed && log.Health == ReplicaHealth.Damaged && !HasLeaderContact;

    /// <summary>True while the replica is closed because of a corrupt segment that can be repaired.</summary>
    internal bool IsClosedForRepair =>
        IsWaiting
        && log.Store is { Repairer.IsAvailable: true, Corruption: { } corruption }
        && RangeRepair.Handles(corruption);

    /// <summary>
    /// True if the log is unusable because of a read error that may be transient. Opening is retried until another
    /// replica leads.
    /// </summary>
    internal bool MayRecover => IsClosed && log.Store.Corruption is { Kind: CorruptionKind.UnreadableEnd };

    /// <summary>
    /// The membership to use when reopening the log. A closed replica only has the reported membership.
    /// </summary>
    internal ReportedMembers? KnownMembers =>
        IsClosed ? _hints.Reported : new ReportedMembers(node.Configuration, node.ConfigurationIndex);

    /// <summary>The origin of <see cref="KnownMembers"/>.</summary>
    internal MembershipSource KnownMembersSource => IsClosed ? _hints.Source : MembershipSource.RunningReplica;

    /// <summary>
    /// The log whose fsync and failure state is used when reopening. If this replica stayed closed, it is the earlier
    /// log instance that failed.
    /// </summary>
    internal PartitionLog LastOpenLog => IsClosed && _hints.Failed is { } failed ? failed : log.Store;
}
