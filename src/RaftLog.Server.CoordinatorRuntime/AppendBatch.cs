using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// The records of one or more decisions, appended as one batch. Decisions made in one run of the shard's drain loop
/// share a batch, so a busy coordinator appends fewer, larger entries.
/// </summary>
internal sealed class AppendBatch(CoordinatorShard shard, ITransactionWriter? writer = null) : PendingAppend(shard)
{
    private readonly RecordBatchBuilder _builder = new(
        writer is null
            ? null
            : new RecordBatchOptions
            {
                ProducerId = writer.ProducerId,
                ProducerEpoch = writer.ProducerEpoch,
                IsTransactional = true,
            }
    );

    /// <summary>The transactional request that the records belong to; null if they are not transactional.</summary>
    internal ITransactionWriter? Writer => writer;

    internal override int Bytes => _builder.UncompressedBytes;

    internal override bool HasFailed => Outcome.Status != ProduceStatus.Ok;

    internal void Add(byte[] key, byte[]? value, long timestampMs) => _builder.Append(timestampMs, key, value);

    /// <summary>
    /// Submits the batch to the partition, which accepts the batch only in the term in which the decisions were made.
    /// </summary>
    internal void Produce(Partition partition, PayloadPool payloads, Term term)
    {
        var batch = new ProducedBatch
        {
            Payload = _builder.ToPayload(payloads),
            RecordSpan = _builder.Count,
            ProducerId = writer?.ProducerId ?? RecordBatchHeader.NoProducerId,
            ProducerEpoch = writer?.ProducerEpoch ?? -1,
            IsTransactional = writer is not null,
            BaseSequence = -1,
            OnlyInTerm = term,
        };
        partition.Produce(batch, AckLevel.Quorum, this, 0);
    }
}
