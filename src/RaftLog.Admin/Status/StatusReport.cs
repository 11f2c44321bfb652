using System.Text.Json.Serialization;
using RaftLog.Admin.Health;
using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Admin.Status;

/// <summary>
/// The CLI's query for a <see cref="StatusReport"/>. Both are JSON that crosses releases: add only fields with
/// defaults, here and in the types that they contain.
/// </summary>
/// <param name="Topic">The only topic to report; null for all topics.</param>
/// <param name="Brokers">True to report the brokers, which requires Describe on the cluster.</param>
/// <param name="RestartCheck">True to also run the restart check on the reported brokers.</param>
/// <param name="RestartLeaseFor">
/// The broker whose restart check also acquires the restart lease, which requires Alter on the cluster.
/// </param>
/// <param name="Lag">If set, the report has only <see cref="StatusReport.Lag"/>, and the controller.</param>
internal sealed record StatusQuery(
    string? Topic = null,
    bool Brokers = false,
    bool RestartCheck = false,
    int? RestartLeaseFor = null,
    LagQuery? Lag = null
);

/// <summary>Asks for the figures of groups that Kafka's APIs lack.</summary>
/// <param name="Positions">The positions whose first records to describe.</param>
/// <param name="Queues">The share groups whose dead letters to count.</param>
internal sealed record LagQuery(IReadOnlyList<UnreadPosition> Positions, IReadOnlyList<string> Queues)
{
    /// <summary>The number of positions or queues whose names always fit in a request's string field.</summary>
    internal const int ItemsMax = 100;
}

/// <param name="Unread">One entry for each position; null if it is unknown.</param>
/// <param name="DeadLetters">The queues that have a dead-letter topic.</param>
internal sealed record LagReport(
    IReadOnlyList<UnreadRecord?> Unread,
    IReadOnlyDictionary<string, DeadLetters> DeadLetters
);

/// <summary>The live state of a cluster, as sent to the CLI.</summary>
/// <param name="Controller">The controller, or null if the responding broker has none.</param>
/// <param name="HasMetadataQuorum">True if enough voters are reachable to elect a controller.</param>
/// <param name="Voters">The metadata voters; empty unless the brokers are reported.</param>
/// <param name="StaleNotice">The warning to show if the metadata is stale.</param>
/// <param name="Brokers">The brokers, if requested.</param>
/// <param name="Topics">The partitions of each topic that the client may describe, in order.</param>
internal sealed record StatusReport(
    int? Controller,
    bool HasMetadataQuorum,
    IReadOnlyList<int> Voters,
    string? StaleNotice,
    IReadOnlyList<BrokerEvidence> Brokers,
    IReadOnlyDictionary<string, List<PartitionStatusReport>> Topics
)
{
    /// <summary>The response to <see cref="StatusQuery.Lag"/>, if the query has one.</summary>
    public LagReport? Lag { get; init; }

    /// <summary>The reasons against a restart, for each broker that ran the requested check.</summary>
    public IReadOnlyDictionary<int, IReadOnlyList<string>>? RestartBlockers { get; init; }

    /// <summary>Each topic's <c>min.insync.replicas</c> if it exceeds 1, if the restart check was run.</summary>
    public IReadOnlyDictionary<string, int>? InSyncMins { get; init; }

    /// <summary>The compacted topics among <see cref="Topics"/>.</summary>
    public IReadOnlyList<string>? CompactedTopics { get; init; }

    /// <summary>The copies of a mirror among <see cref="Topics"/>.</summary>
    public IReadOnlyList<string>? MirroredTopics { get; init; }

    /// <summary>The unhealthy partitions that <see cref="Topics"/> omits, if the brokers are reported.</summary>
    public IReadOnlyList<PartitionEvidence>? OtherUnhealthyPartitions { get; init; }

    /// <summary>The state of the balancer, if the brokers are reported and the controller responded.</summary>
    public BalancerStatus? Balancer { get; init; }

    /// <summary>The balancer's configs, if the brokers are reported.</summary>
    public BalancerSettings? BalancerSettings { get; init; }

    /// <summary>The brokers that are excluded from balancing, if the brokers are reported.</summary>
    public IReadOnlyList<int>? Excluded { get; init; }

    /// <summary>The groups that the loss of a rack would stop, if the brokers are reported.</summary>
    public IReadOnlyList<RackRisk>? RackRisks { get; init; }

    /// <summary>The format level, if the brokers are reported and all of them support a higher level.</summary>
    public HeldFormatLevel? HeldFormatLevel { get; init; }
}

/// <summary>The live state of a partition, as sent to the CLI.</summary>
internal sealed record PartitionStatusReport(
    PartitionCondition State,
    int? Leader,
    IReadOnlyList<int> InSync,
    bool IsStale
)
{
    /// <summary>
    /// The broker of the witness, or of the target's witness during a reassignment. Null if there is no witness, or
    /// the controller would ignore a planned witness.
    /// </summary>
    public int? Witness { get; init; }

    /// <summary>True during any reassignment, including one that changes only the witness.</summary>
    public bool IsMoving { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(StatusQuery))]
[JsonSerializable(typeof(StatusReport))]
internal sealed partial class StatusJson : JsonSerializerContext;
