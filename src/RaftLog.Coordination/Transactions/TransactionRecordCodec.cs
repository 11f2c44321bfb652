using System.Buffers.Binary;
using System.Text;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// Records of <c>__transaction_state</c> in Kafka's own format (<see cref="StoredMessages"/>). Values are written in
/// version 1, and read in 0 and 1.
/// </summary>
public static class TransactionRecordCodec
{
    private const short RecordType = 0;
    private const short KeyVersion = 0;
    private const short ValueVersion = 1;
    private const short ProtocolV2 = 2;

    /// <summary>Serializes the key and value. A null value is a tombstone.</summary>
    public static (byte[] Key, byte[]? Value) Write(in TransactionRecord record) =>
        (
            StoredMessages.Bytes(
                RecordType,
                new TransactionLogKey { TransactionalId = record.TransactionalId },
                KeyVersion
            ),
            record.Stored is null ? null : StoredMessages.Bytes(ValueVersion, WireOf(record.Stored), ValueVersion)
        );

    /// <summary>Reads a record; null when it is of a kind, version or status that this release does not know.</summary>
    /// <exception cref="MalformedMessageException">The bytes do not match the record's type and version.</exception>
    public static TransactionRecord? Read(byte[] key, byte[]? value)
    {
        if (!BinaryPrimitives.TryReadInt16BigEndian(key, out var type) || type != RecordType)
            return null;
        var id = StoredMessages.Parse<TransactionLogKey>(key.AsMemory(sizeof(short)), KeyVersion).TransactionalId;
        if (value is null)
            return new TransactionRecord(id, null);
        return
            StoredMessages.ReadVersioned<TransactionLogValue>(value) is { } wire
            && Enum.IsDefined((TransactionStatus)wire.TransactionStatus)
            ? new TransactionRecord(id, StoredOf(wire))
            : null;
    }

    /// <summary>True if the id is not empty and fits in a record key.</summary>
    public static bool IsUsableId(string transactionalId) =>
        Encoding.UTF8.GetByteCount(transactionalId) is > 0 and <= short.MaxValue;

    private static TransactionLogValue WireOf(StoredTransaction stored)
    {
        var topics = new List<TransactionLogValue.PartitionsSchema>();
        foreach (var (topic, partition) in stored.Partitions)
        {
            if (topics.Count == 0 || topics[^1].Topic != topic)
                topics.Add(new() { Topic = topic });
            topics[^1].PartitionIds.Add(partition);
        }

        return new TransactionLogValue
        {
            ProducerId = stored.Producer.Id,
            ProducerEpoch = stored.Producer.Epoch,
            PreviousProducerId = stored.PreviousProducerId,
            NextProducerId = stored.NextProducerId,
            TransactionTimeoutMs = stored.TimeoutMs,
            TransactionStatus = (sbyte)stored.Status,
            TransactionPartitions = stored.Status == TransactionStatus.Empty ? null : topics,
            BranchChecksum = stored.BranchChecksum,
            CoordinatorBranch = stored.CoordinatorBranch,
            TransactionStartTimestampMs = stored.StartedMs,
            TransactionLastUpdateTimestampMs = stored.UpdatedMs,
            ClientTransactionVersion = stored.BumpedEpoch ? ProtocolV2 : default,
        };
    }

    private static StoredTransaction StoredOf(TransactionLogValue wire)
    {
        var status = (TransactionStatus)wire.TransactionStatus;
        if (
            wire.ProducerId < 0
            || wire.ProducerEpoch < 0
            || wire.TransactionTimeoutMs < 0
            || (status == TransactionStatus.Ongoing && wire.ProducerEpoch > ProducerIdentity.EpochMax)
        )
            throw new MalformedMessageException("A stored transaction has an invalid producer id, epoch or timeout.");
        var partitions = wire.TransactionPartitions?.SelectMany(
            static topic => topic.PartitionIds,
            static (topic, index) => new TopicPartition(topic.Topic, index)
        );
        return new StoredTransaction
        {
            Producer = new(wire.ProducerId, wire.ProducerEpoch),
            PreviousProducerId = wire.PreviousProducerId,
            NextProducerId = wire.NextProducerId,
            TimeoutMs = wire.TransactionTimeoutMs,
            Status = status,
            Partitions = StoredTransaction.NoPartitions.Union(partitions ?? []),
            BranchChecksum = wire.BranchChecksum,
            CoordinatorBranch = wire.CoordinatorBranch,
            StartedMs = wire.TransactionStartTimestampMs,
            UpdatedMs = wire.TransactionLastUpdateTimestampMs,
            BumpedEpoch = wire.ClientTransactionVersion >= ProtocolV2,
        };
    }
}
