using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>A leader's report on one partition. The reporting broker is the leader.</summary>
/// <param name="LeaderEpoch">The leader's term.</param>
/// <param name="InSync">The ISR, including the leader.</param>
/// <param name="Voters">
/// The voters in the latest committed configuration, including the incoming voters of a joint configuration.
/// </param>
/// <param name="Learners">The non-voting replicas.</param>
/// <param name="ConfigurationIndex">The log index of that configuration.</param>
/// <param name="Number">The report's sequence number within the term; at least 1.</param>
public sealed record PartitionReportRow(
    RaftGroupId Group,
    Term LeaderEpoch,
    ImmutableArray<NodeId> InSync,
    ImmutableArray<ReplicaIdentity> Voters,
    ImmutableArray<ReplicaIdentity> Learners,
    LogIndex ConfigurationIndex,
    long Number
);

/// <summary>One partition of an AlterPartitionReassignments request.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Replicas">
/// The target brokers, preferred leader first; null to cancel the reassignment in progress.
/// </param>
/// <param name="Witness">The broker for the witness; null lets the controller choose.</param>
public readonly record struct PartitionReassignment(
    string Topic,
    int Partition,
    ImmutableArray<int>? Replicas,
    int? Witness = null
);

/// <summary>The result for one partition of an AlterPartitionReassignments request.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why nothing changed.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record ReassignmentResult(
    string Topic,
    int Partition,
    ErrorCode Error = ErrorCode.None,
    string? Message = null
);

/// <summary>The ElectLeaders election type, numbered as on the wire.</summary>
public enum ElectionType : sbyte
{
    /// <summary>Elects the preferred leader, if it is in the ISR.</summary>
    Preferred = 0,

    /// <summary>
    /// Elects the replica with the best surviving log after the majority is permanently lost (ADR 0013).
    /// </summary>
    Unclean = 1,
}

/// <summary>The election result for one partition.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Error">The error code; <see cref="ErrorCode.None"/> if a leader was chosen.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
/// <param name="Transfer">The transfer to execute for a preferred election; null on error.</param>
/// <param name="Survivor">The replica chosen by an unclean election; null on error.</param>
public sealed record ElectionResult(
    string Topic,
    int Partition,
    ErrorCode Error = ErrorCode.None,
    string? Message = null,
    LeadershipTransfer? Transfer = null,
    PartitionSurvivor? Survivor = null
)
{
    /// <summary>The log of <see cref="Survivor"/>.</summary>
    public ReplicaLog? Log { get; init; }

    /// <summary>The part of the message that names the affected clients and transactions.</summary>
    public string Consequences { get; init; } = "";

    /// <summary>True if the error usually passes within seconds.</summary>
    public bool IsTransient { get; init; }
}

/// <summary>
/// A request for a partition leader to transfer leadership. Not persisted: only the leader can start the transfer, and
/// Raft determines the outcome.
/// </summary>
/// <param name="From">The current leader, which receives the request.</param>
/// <param name="Epoch">The current leader epoch.</param>
/// <param name="To">The voter that should become leader.</param>
public sealed record LeadershipTransfer(RaftGroupId Group, NodeId From, Term Epoch, NodeId To);
