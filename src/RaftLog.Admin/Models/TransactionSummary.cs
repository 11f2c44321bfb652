using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A transactional id and its latest transaction.</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="State">Kafka's transaction state, such as Ongoing.</param>
/// <param name="Coordinator">The broker that coordinates this id.</param>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The producer epoch.</param>
/// <param name="StartedAt">The start of the latest transaction; null before the first.</param>
/// <param name="OpenMs">The age of the transaction; null unless it is open.</param>
/// <param name="TimeoutMs">The age at which the coordinator aborts the transaction.</param>
/// <param name="Topics">The open transaction's partitions, in topics that the caller may describe.</param>
internal sealed record TransactionSummary(
    string Id,
    string State,
    int Coordinator,
    Int64Text ProducerId,
    int ProducerEpoch,
    long? StartedAt,
    long? OpenMs,
    int TimeoutMs,
    IReadOnlyList<AssignedTopic> Topics
);

/// <summary>A request to abort an ongoing transaction by fencing its producer.</summary>
/// <param name="StartedAt">The listed start time. The request fails if another transaction has started since.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TransactionAbort(long? StartedAt = null);
