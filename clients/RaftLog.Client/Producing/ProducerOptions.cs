using RaftLog.Client.Producing;
using RaftLog.Client.Transactions;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>How a producer writes. It is idempotent and waits for all replicas in any case.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record ProducerOptions<TKey, TValue>
{
    /// <summary>Writes the keys; may be an <see cref="IAsyncRecordSerializer{T}"/>; null for the default format of <typeparamref name="TKey"/>.</summary>
    public ISerializer<TKey>? KeySerializer { get; set; }

    /// <summary>Writes the values; may be an <see cref="IAsyncRecordSerializer{T}"/>; null for the default format of <typeparamref name="TValue"/>.</summary>
    public ISerializer<TValue>? ValueSerializer { get; set; }

    /// <summary>
    /// The hash that maps a key to a partition. All producers of a topic must use the same hash, or a key's records lose their order. By default murmur2, as
    /// in Java; choose <see cref="PartitionerKind.Crc32"/> to replace a Confluent.Kafka producer with default settings.
    /// </summary>
    public PartitionerKind Partitioner { get; set; }

    /// <summary>Chooses partitions in place of <see cref="Partitioner"/>. Not called for a record with <see cref="RecordOptions.Partition"/>.</summary>
    public RecordPartitioner? CustomPartitioner { get; set; }

    /// <summary>How long a batch waits for more records before it is sent. One that is full does not wait. By default 5 milliseconds.</summary>
    /// <remarks>
    /// A program that awaits one <see cref="Producer{TKey,TValue}.SendAsync"/> at a time does not wait either. The linger applies to enqueued records, to a
    /// send that joins their batch, to concurrent sends, and to the first send after concurrent sends.
    /// </remarks>
    public TimeSpan Linger { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>How large a batch grows, before compression. A larger record goes in one of its own. By default 64 KiB.</summary>
    public int BatchBytes { get; set; } = 64 << 10;

    /// <summary>
    /// The largest request that the brokers accept, their <c>socket.request.max.bytes</c>. A record that exceeds it after compression fails at once: a broker
    /// would close the connection without a response. By default null: before a batch above 100 MiB, the producer asks the leader for that config,
    /// and sends the batch if the leader does not return it.
    /// </summary>
    public int? RequestBytesMax { get; set; }

    /// <summary>The size above which the producer asks for the leader's limit. Tests lower it.</summary>
    internal int UncheckedBytesMax { get; set; } = 100 << 20;

    /// <summary>How batches are compressed. By default not at all.</summary>
    public CompressionCodec Compression { get; set; }

    /// <summary>The codec's level; null for its default.</summary>
    public int? CompressionLevel { get; set; }

    /// <summary>
    /// How long the client tries to deliver a record before it fails. By default two minutes. The first record of a topic waits as long for the topic to be
    /// found, but not longer than <see cref="RaftLogClientOptions.CallTimeout"/>.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// How long disposing the producer waits for records that are on their way. What is not acknowledged by then fails, and the client's log says how much.
    /// By default 30 seconds.
    /// </summary>
    public TimeSpan DisposeTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Makes it a producer that writes in transactions, and only so. Each instance of a program needs a name of its own, and should keep it over restarts: a
    /// producer fences the last one of its name.
    /// </summary>
    public string? TransactionalId { get; set; }

    /// <summary>
    /// How long after its first record or offset the cluster aborts a transaction. For so long a program that has crashed may keep readers waiting. By default
    /// one minute.
    /// </summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>False has a test speak the first protocol of transactions.</summary>
    internal bool MayUseTransactionsV2 { get; set; } = true;

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal ProducerSettings Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Linger, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(BatchBytes, 64 << 20);
        if (RequestBytesMax is { } bytes) ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 1, nameof(RequestBytesMax));
        if (!RecordCompression.IsKnown(Compression)) throw new ArgumentOutOfRangeException(nameof(Compression), Compression, "There is no such codec.");
        RaftLogClientOptions.CheckPositive(DeliveryTimeout, nameof(DeliveryTimeout));
        RaftLogClientOptions.CheckPositive(DisposeTimeout, nameof(DisposeTimeout));
        if (Linger >= DeliveryTimeout) throw new ArgumentException("Linger must be shorter than DeliveryTimeout: no batch would ever leave.", nameof(Linger));
        if (TransactionalId is { Length: 0 }) throw new ArgumentException("A TransactionalId is null or has characters.", nameof(TransactionalId));
        RaftLogClientOptions.CheckPositive(TransactionTimeout, nameof(TransactionTimeout));
        var transactions = TransactionalId is null ? null : new TransactionSettings(TransactionalId, TransactionTimeout, MayUseTransactionsV2);
        var batches = new RecordBatchOptions { Codec = Compression, CompressionLevel = CompressionLevel, IsTransactional = transactions is not null };
        return new ProducerSettings(Linger, BatchBytes, DeliveryTimeout, DisposeTimeout, batches, transactions, RequestBytesMax, UncheckedBytesMax)
        { Partitioner = CreatePartitioner() };
    }

    /// <exception cref="ArgumentException"><see cref="Partitioner"/> is out of its range.</exception>
    internal KeyPartitioner CreatePartitioner() => Enum.IsDefined(Partitioner)
        ? new KeyPartitioner(Partitioner, CustomPartitioner)
        : throw new ArgumentOutOfRangeException(nameof(Partitioner), Partitioner, "There is no such partitioner. Choose Murmur2, Crc32 or Fnv1a.");
}
