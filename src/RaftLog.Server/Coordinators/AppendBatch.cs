using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// Records of one or several decisions that are appended as one batch. What is decided in one drain travels together, so that a busy coordinator
/// appends few large entries.
/// </summary>
internal sealed class AppendBatch(CoordinatorShard shard, ITransactionWriter? writer = null) : PendingAppend(shard)
{
    private readonly RecordBatchBuilder _builder = new(
        writer is null ? null : new RecordBatchOptions { ProducerId = writer.ProducerId, ProducerEpoch = writer.ProducerEpoch, IsTransactional = true });

    /// <summary>Whose transaction the records belong to, if to any.</summary>
    internal ITransactionWriter? Writer => writer;

    /// <inheritdoc/>
    internal override int Bytes => _builder.UncompressedBytes;

    /// <inheritdoc/>
    internal override bool HasFailed => Outcome.Status != ProduceStatus.Ok;

    internal void Add(byte[] key, byte[]? value, long timestampMs) => _builder.Append(timestampMs, key, value);

    /// <summary>Gives the batch to the partition, in the term it was decided in and no other.</summary>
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
