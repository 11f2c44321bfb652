using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>
/// Writes transactions to a partition, one record in each batch, and stands in for their coordinator.
/// </summary>
/// <param name="partition">The partition to write to.</param>
/// <param name="settle">Runs after each step, and completes all due work.</param>
internal sealed class TransactionSteps(Partition partition, Action settle) : ITransactionVerifier
{
    private readonly PayloadPool _payloads = new(poisonOnReturn: true);

    internal Partition Partition => partition;

    /// <summary>True to have batches verified, by <see cref="Answer"/>.</summary>
    internal bool Verifies { get; set; }

    public bool IsProtocolV2 { get; set; }

    internal Queue<TransactionVerification> Asked { get; } = new();

    internal (long Stable, long HighWatermark) Ends =>
        (partition.Status.LastStableOffset.Value, partition.Status.HighWatermark.Value);

    internal static TransactionSteps On(Broker broker, PartitionSettings? settings = null) =>
        new(broker.Open(settings), () => broker.Flushes.FlushAll());

    internal static byte[] Batch(long producer, int sequence, short epoch = 0, bool isTransactional = true) =>
        new RecordBatchBuilder(
            new RecordBatchOptions
            {
                ProducerId = producer,
                ProducerEpoch = epoch,
                BaseSequence = sequence,
                IsTransactional = isTransactional,
            }
        ).Append(1, "key"u8, new byte[100]).ToArray();

    public void Verify(TransactionVerification verification) => Asked.Enqueue(verification);

    internal void Answer(ProduceStatus status)
    {
        Asked.Dequeue().Complete(status);
        settle();
    }

    internal Reply Write(long producer, int sequence, short epoch = 0, bool isTransactional = true)
    {
        var batch = new ProducedBatch
        {
            Payload = _payloads.Copy(Batch(producer, sequence, epoch, isTransactional)),
            RecordSpan = 1,
            ProducerId = producer,
            ProducerEpoch = epoch,
            BaseSequence = sequence,
            IsTransactional = isTransactional,
            Verifier = Verifies ? this : null,
        };
        var reply = new Reply();
        partition.Produce(batch, AckLevel.Quorum, reply, 0);
        settle();
        return reply;
    }

    internal Reply End(
        long producer,
        bool commits,
        long timeMs = 1,
        short epoch = 0,
        int coordinator = 1,
        MarkerKind kind = MarkerKind.KeepsEpoch
    )
    {
        var reply = new Reply();
        partition.AppendMarker(
            new TransactionMarker(
                commits ? ControlRecordType.Commit : ControlRecordType.Abort,
                producer,
                epoch,
                coordinator,
                timeMs
            ),
            kind,
            reply,
            0
        );
        settle();
        return reply;
    }

    internal void Trim(long before)
    {
        _ = partition.TrimAsync(new Offset(before));
        settle();
    }

    /// <summary>
    /// One read with read_committed: where it ends, and its aborted transactions as <c>producer@first offset</c>.
    /// </summary>
    internal (ReadStatus Status, long End, string Aborted) Read(long from, int bytesMax = 1 << 20)
    {
        var read = partition.Read(new Offset(from), bytesMax, atLeastOne: true, onlyStable: true);
        if (read.Status == ReadStatus.NotInMemory)
            read = partition.ReadFromDisk(new Offset(from), bytesMax, atLeastOne: true, onlyStable: true);
        using var batches = read.Batches;
        return (
            read.Status,
            batches?.EndOffset.Value ?? from,
            string.Join(' ', read.ListAborted().Select(static aborted => $"{aborted.ProducerId}@{aborted.FirstOffset}"))
        );
    }

    internal sealed class Reply : IProduceObserver
    {
        /// <summary>Null while pending.</summary>
        internal ProduceStatus? Status { get; private set; }

        internal long Offset { get; private set; }

        internal bool IsDuplicate { get; private set; }

        public void Produced(int slot, in ProduceOutcome outcome) =>
            (Status, Offset, IsDuplicate) = (outcome.Status, outcome.BaseOffset.Value, outcome.IsDuplicate);

        public bool IsAwaited(int slot) => true;

        public void Paused(int slot, bool isPaused)
        {
            // The test limits its own in-flight batches.
        }
    }
}
