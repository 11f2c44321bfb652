using RaftLog.Client.Producing;
using RaftLog.Client.Producing.Transactions;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>Options for a producer. Producers are always idempotent and use <c>acks=all</c>.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record ProducerOptions<TKey, TValue>
{
    /// <summary>
    /// The key serializer, which may be an <see cref="IAsyncRecordSerializer{T}"/>; null for the default serializer of
    /// <typeparamref name="TKey"/>.
    /// </summary>
    public ISerializer<TKey>? KeySerializer { get; set; }

    /// <summary>
    /// The value serializer, which may be an <see cref="IAsyncRecordSerializer{T}"/>; null for the default serializer
    /// of <typeparamref name="TValue"/>.
    /// </summary>
    public ISerializer<TValue>? ValueSerializer { get; set; }

    /// <summary>
    /// The hash that maps a key to a partition. All producers of a topic must use the same hash, or a key's records
    /// lose their order. By default murmur2, as in Java; choose <see cref="PartitionerKind.Crc32"/> to replace a
    /// Confluent.Kafka producer with default settings.
    /// </summary>
    public PartitionerKind Partitioner { get; set; }

    /// <summary>
    /// Chooses partitions in place of <see cref="Partitioner"/>. Not called for a record with
    /// <see cref="RecordOptions.Partition"/>.
    /// </summary>
    public RecordPartitioner? CustomPartitioner { get; set; }

    /// <summary>
    /// The time that a batch waits for more records (<c>linger.ms</c>). A full batch is sent immediately. Defaults to 5
    /// milliseconds.
    /// </summary>
    /// <remarks>
    /// An application that awaits one <see cref="Producer{TKey,TValue}.SendAsync"/> at a time skips the linger. The
    /// linger applies to enqueued records, to a send that joins their batch, to concurrent sends, and to the first send
    /// after concurrent sends.
    /// </remarks>
    public TimeSpan Linger { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The maximum uncompressed batch size (<c>batch.size</c>). A larger record gets its own batch. Defaults to 64 KiB.
    /// </summary>
    public int BatchBytes { get; set; } = 64 << 10;

    /// <summary>
    /// The brokers' <c>socket.request.max.bytes</c>. A record that exceeds it after compression fails immediately,
    /// because the broker would close the connection without a response. If null (the default), the producer reads that
    /// config from the leader before sending a batch above 100 MiB, and sends the batch anyway if the config is
    /// unavailable.
    /// </summary>
    public int? RequestBytesMax { get; set; }

    /// <summary>The size above which the producer asks for the leader's limit. Tests lower it.</summary>
    internal int UncheckedBytesMax { get; set; } = 100 << 20;

    /// <summary>The compression codec for batches. Defaults to none.</summary>
    public CompressionCodec Compression { get; set; }

    /// <summary>The codec's level; null for its default.</summary>
    public int? CompressionLevel { get; set; }

    /// <summary>
    /// The time limit for delivering a record, including retries (<c>delivery.timeout.ms</c>). Defaults to two minutes.
    /// The metadata lookup for a new topic has the same limit, capped at
    /// <see cref="RaftLogClientOptions.CallTimeout"/>.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The maximum time that disposing the producer waits for pending records. Records still unacknowledged then fail,
    /// and their count is logged. Defaults to 30 seconds.
    /// </summary>
    public TimeSpan DisposeTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The time for which <see cref="Producer{TKey,TValue}.FlushAsync"/> repeats a failure after its first report,
    /// because the record may belong to a caller that has not flushed yet. Defaults to five minutes. Set it to zero if
    /// the producer has one caller at a time, or to <see cref="Timeout.InfiniteTimeSpan"/> if a caller may take longer
    /// to flush. A flush scope never forgets a failure.
    /// </summary>
    public TimeSpan FlushFailureRetention { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The <c>transactional.id</c>. If set, the producer writes only in transactions. Use an id that is unique per
    /// application instance and stable across restarts, because a new producer fences the previous producer with the
    /// same id.
    /// </summary>
    public string? TransactionalId { get; set; }

    /// <summary>
    /// The time from a transaction's first record or offset until the coordinator aborts it. A crashed application can
    /// block <c>read_committed</c> consumers for this long. Defaults to one minute.
    /// </summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Tests set this to false to force transaction protocol V1.</summary>
    internal bool MayUseTransactionsV2 { get; set; } = true;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal ProducerSettings Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Linger, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(BatchBytes, 64 << 20);
        if (RequestBytesMax is { } bytes)
            ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 1, nameof(RequestBytesMax));
        if (!RecordCompression.IsKnown(Compression))
            throw new ArgumentOutOfRangeException(nameof(Compression), Compression, "Unknown compression codec.");
        RaftLogClientOptions.CheckPositive(DeliveryTimeout, nameof(DeliveryTimeout));
        RaftLogClientOptions.CheckPositive(DisposeTimeout, nameof(DisposeTimeout));
        if (FlushFailureRetention != Timeout.InfiniteTimeSpan)
            ArgumentOutOfRangeException.ThrowIfLessThan(FlushFailureRetention, TimeSpan.Zero);
        if (Linger >= DeliveryTimeout)
            throw new ArgumentException(
                "Linger must be shorter than DeliveryTimeout, or batches would expire before they are sent.",
                nameof(Linger)
            );
        if (TransactionalId is { Length: 0 })
            throw new ArgumentException(
                "TransactionalId is empty: set an id, or leave it null.",
                nameof(TransactionalId)
            );
        RaftLogClientOptions.CheckPositive(TransactionTimeout, nameof(TransactionTimeout));
        var transactions = TransactionalId is null
            ? null
            : new TransactionSettings(TransactionalId, TransactionTimeout, MayUseTransactionsV2);
        var batches = new RecordBatchOptions
        {
            Codec = Compression,
            CompressionLevel = CompressionLevel,
            IsTransactional = transactions is not null,
        };
        return new ProducerSettings(
            Linger,
            BatchBytes,
            DeliveryTimeout,
            DisposeTimeout,
            batches,
            transactions,
            RequestBytesMax,
            UncheckedBytesMax
        )
        {
            Partitioner = CreatePartitioner(),
            FlushFailureRetention = FlushFailureRetention,
        };
    }

    /// <exception cref="ArgumentException"><see cref="Partitioner"/> is out of its range.</exception>
    internal KeyPartitioner CreatePartitioner() =>
        Enum.IsDefined(Partitioner)
            ? new KeyPartitioner(Partitioner, CustomPartitioner)
            : throw new ArgumentOutOfRangeException(
                nameof(Partitioner),
                Partitioner,
                "Unknown partitioner. Choose Murmur2, Crc32 or Fnv1a."
            );
}
