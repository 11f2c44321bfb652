using RaftLog.Coordination.Transactions;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>Builds transaction requests. They always use partition 0.</summary>
internal static class TransactionRequests
{
    /// <summary>A timeout longer than any test.</summary>
    internal const int LongMs = 600_000;

    internal static FindCoordinatorRequest Find(string id) => new() { KeyType = 1, CoordinatorKeys = [id] };

    internal static InitProducerIdRequest Init(string id, ProducerIdentity? producer = null, int timeoutMs = LongMs) =>
        new()
        {
            TransactionalId = id,
            TransactionTimeoutMs = timeoutMs,
            ProducerId = producer?.Id ?? -1,
            ProducerEpoch = producer?.Epoch ?? -1,
        };

    internal static AddPartitionsToTxnRequest Add(string id, ProducerIdentity producer, params string[] topics) =>
        new()
        {
            V3AndBelowTransactionalId = id,
            V3AndBelowProducerId = producer.Id,
            V3AndBelowProducerEpoch = producer.Epoch,
            V3AndBelowTopics =
            [
                .. topics.Select(static topic => new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic
                {
                    Name = topic,
                    Partitions = [0],
                }),
            ],
        };

    internal static AddPartitionsToTxnRequest Verify(string id, ProducerIdentity producer, string topic) =>
        new()
        {
            Transactions =
            [
                new()
                {
                    TransactionalId = id,
                    ProducerId = producer.Id,
                    ProducerEpoch = producer.Epoch,
                    VerifyOnly = true,
                    Topics = [new() { Name = topic, Partitions = [0] }],
                },
            ],
        };

    internal static AddOffsetsToTxnRequest AddOffsets(string id, ProducerIdentity producer, string group) =>
        new()
        {
            TransactionalId = id,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            GroupId = group,
        };

    internal static ProduceRequest Produce(
        string id,
        ProducerIdentity producer,
        string topic,
        int sequence,
        string value
    )
    {
        var options = new RecordBatchOptions
        {
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        var request = Batches.Produce(topic, 0, Batches.Of(options, value));
        request.TransactionalId = id;
        return request;
    }

    internal static EndTxnRequest End(string id, ProducerIdentity producer, bool commits) =>
        new()
        {
            TransactionalId = id,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            Committed = commits,
        };

    internal static WriteTxnMarkersRequest Marker(ProducerIdentity producer, string topic, bool commits = false) =>
        new()
        {
            Markers =
            [
                new()
                {
                    ProducerId = producer.Id,
                    ProducerEpoch = producer.Epoch,
                    TransactionResult = commits,
                    Topics = [new() { Name = topic, PartitionIndexes = [0] }],
                },
            ],
        };
}
