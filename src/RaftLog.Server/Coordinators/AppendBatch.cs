using RaftLog.Coordination;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// Records of one or several decisions that are appended as one batch, and the answers that wait for its commit. What is decided in one drain
/// travels together, so that a busy coordinator appends few large entries.
/// </summary>
internal sealed class AppendBatch(CoordinatorShard shard) : ShardOperation, IProduceObserver
{
    private readonly RecordBatchBuilder _builder = new();
    private readonly List<TicketAnswer> _answers = [];
    private ProduceOutcome _outcome;

    /// <summary>How many records it has.</summary>
    internal int Count => _builder.Count;

    /// <summary>How long it is.</summary>
    internal int Bytes => _builder.UncompressedBytes;

    /// <summary>Once appended: how it ended.</summary>
    internal ProduceOutcome Outcome => _outcome;

    /// <summary>In which of the shard's lives it was appended; see <see cref="InFlightBatches"/>.</summary>
    internal int Life { get; set; }

    /// <summary>Whether the partition has answered it.</summary>
    internal bool IsAnswered { get; set; }

    /// <summary>Called when everything in the batch is committed; for work that no client waits for.</summary>
    internal Action? Committed { get; set; }

    /// <summary>The answers that wait for it.</summary>
    internal IReadOnlyList<TicketAnswer> Answers => _answers;

    internal void Add(byte[] key, byte[]? value, long timestampMs) => _builder.Append(timestampMs, key, value);

    internal void Await(in TicketAnswer answer) => _answers.Add(answer);

    /// <summary>Gives the batch to the partition, in the term it was decided in and no other.</summary>
    internal void Produce(Partition partition, PayloadPool payloads, Term term)
    {
        var batch = new ProducedBatch
        {
            Payload = _builder.ToPayload(payloads),
            RecordSpan = _builder.Count,
            ProducerId = RecordBatchHeader.NoProducerId,
            ProducerEpoch = -1,
            BaseSequence = -1,
            OnlyInTerm = term,
        };
        partition.Produce(batch, AckLevel.Quorum, this, 0);
    }

    /// <inheritdoc/>
    public void Produced(int slot, in ProduceOutcome outcome)
    {
        _outcome = outcome;
        shard.Post(this);
    }

    /// <inheritdoc/>
    internal override void Execute(CoordinatorShard shard) => shard.Completed(this);
}
