using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.Cluster;

/// <summary>Kafka error codes for appends of batches and transaction markers.</summary>
internal static class ProduceErrors
{
    internal static ErrorCode Of(ProduceStatus status) =>
        status switch
        {
            ProduceStatus.Ok => ErrorCode.None,
            ProduceStatus.NotLeader => ErrorCode.NotLeaderOrFollower,
            ProduceStatus.NotEnoughReplicas => ErrorCode.NotEnoughReplicas,
            ProduceStatus.InvalidProducerEpoch => ErrorCode.InvalidProducerEpoch,
            ProduceStatus.OutOfOrderSequence => ErrorCode.OutOfOrderSequenceNumber,
            ProduceStatus.StorageError => ErrorCode.KafkaStorageError,
            // Clients retry after NOT_ENOUGH_REPLICAS without refreshing their metadata, which would not help here.
            ProduceStatus.Overloaded => ErrorCode.NotEnoughReplicas,
            ProduceStatus.Deleted => ErrorCode.UnknownTopicOrPartition,
            ProduceStatus.Unverified => ErrorCode.NotEnoughReplicas,
            ProduceStatus.InvalidTransactionState => ErrorCode.InvalidTxnState,
            ProduceStatus.InvalidProducerIdMapping => ErrorCode.InvalidProducerIdMapping,
            ProduceStatus.CoordinatorFenced => ErrorCode.TransactionCoordinatorFenced,
            ProduceStatus.ReadOnly => ErrorCode.PolicyViolation,
            _ => throw new InvariantBrokenException($"Unknown produce status {status}."),
        };
}
