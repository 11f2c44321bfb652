using RaftLog.Client.Producing;
using RaftLog.Client.Producing.Transactions;
using RaftLog.Client.Reading;
using RaftLog.Client.Serialization;

namespace RaftLog.Client;

/// <summary>
/// A client for one RaftLog or Apache Kafka cluster. Create one per cluster and reuse it, because it owns the
/// connections, buffer memory and metadata cache. Thread-safe.
/// </summary>
public sealed class RaftLogClient : IAsyncDisposable
{
    /// <summary>Keeps the buffers of two fetch responses of the default size limit: one in use, one arriving.</summary>
    private const int IdleFrameBytesMax = 36 << 20;

    /// <summary>Creates a client from a list of bootstrap servers. Connects on first use.</summary>
    /// <param name="bootstrapServers">See <see cref="RaftLogClientOptions.BootstrapServers"/>.</param>
    /// <exception cref="ArgumentException">The list is empty or malformed.</exception>
    public RaftLogClient(string bootstrapServers)
        : this(new RaftLogClientOptions { BootstrapServers = bootstrapServers }) { }

    /// <summary>Creates a client from options. Connects on first use.</summary>
    /// <param name="options">The options, which are copied; null to connect to <c>localhost:9092</c>.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public RaftLogClient(RaftLogClientOptions? options = null)
    {
        Core = new ClientCore((options ?? new RaftLogClientOptions()).Copy(), new PayloadPool(IdleFrameBytesMax));
        Admin = new AdminClient(Core);
    }

    /// <summary>The cluster id; null until a broker has responded.</summary>
    public string? ClusterId => Core.ClusterId;

    /// <summary>Manages topics, groups, transactions, brokers and ACLs.</summary>
    public AdminClient Admin { get; }

    internal ClientCore Core { get; }

    internal RaftLogClientOptions Options => Core.Options;

    /// <summary>Creates a producer. Create one per pair of key and value types, and reuse it.</summary>
    /// <param name="options">Null for the defaults, which are safe.</param>
    /// <exception cref="ArgumentException">An option is invalid, or a type has no serializer.</exception>
    public Producer<TKey, TValue> CreateProducer<TKey, TValue>(ProducerOptions<TKey, TValue>? options = null)
    {
        options ??= new ProducerOptions<TKey, TValue>();
        var keys = options.KeySerializer ?? Serdes.Default<TKey>(nameof(options.KeySerializer));
        var values = options.ValueSerializer ?? Serdes.Default<TValue>(nameof(options.ValueSerializer));
        SerdeChecks.LogProblems(Options, isWriting: true, keys, values);
        (keys, values) = (SerdeChecks.WarnOfNull(keys, Options), SerdeChecks.WarnOfNull(values, Options));
        var settings = options.Check();
        if (settings.Transactions is { } transactions)
        {
            var session = new TransactionSession(Core, settings, transactions);
            Core.Register(session, isProducer: true);
            return new Producer<TKey, TValue>(session, keys, values);
        }

        var records = new RecordAccumulator(Core, settings, Core.ProduceConnections);
        Core.Register(records, isProducer: true);
        return new Producer<TKey, TValue>(records, keys, values);
    }

    /// <summary>Creates a reader, which reads one topic without a consumer group.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is invalid, or a type has no deserializer.</exception>
    public Reader<TKey, TValue> CreateReader<TKey, TValue>(string topic, ReaderOptions<TKey, TValue>? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        options ??= new ReaderOptions<TKey, TValue>();
        options.Check();
        var keys = options.KeyDeserializer ?? Serdes.Default<TKey>(nameof(options.KeyDeserializer));
        var values = options.ValueDeserializer ?? Serdes.Default<TValue>(nameof(options.ValueDeserializer));
        SerdeChecks.LogProblems(Options, isWriting: false, keys, values);
        var limits = new FetchLimits(
            options.FetchWaitMax,
            options.FetchBytesMax,
            options.PartitionBytesMax,
            options.Isolation
        );
        var reader = new Reader<TKey, TValue>(Core, topic, limits, keys, SerdeChecks.WarnOfCase(values, Options));
        Core.Register(reader);
        return reader;
    }

    /// <summary>Creates a consumer that shares partitions with the other members of its group.</summary>
    /// <param name="options">
    /// At least <see cref="ConsumerOptions{TKey,TValue}.GroupId"/> and
    /// <see cref="ConsumerOptions{TKey,TValue}.Topics"/>.
    /// </param>
    /// <exception cref="ArgumentException">An option is invalid, or a type has no deserializer.</exception>
    public Consumer<TKey, TValue> CreateConsumer<TKey, TValue>(ConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var settings = options.Check();
        var keys = options.KeyDeserializer ?? Serdes.Default<TKey>(nameof(options.KeyDeserializer));
        var values = options.ValueDeserializer ?? Serdes.Default<TValue>(nameof(options.ValueDeserializer));
        SerdeChecks.LogProblems(Options, isWriting: false, keys, values);
        var consumer = new Consumer<TKey, TValue>(Core, settings, keys, SerdeChecks.WarnOfCase(values, Options));
        Core.Register(consumer);
        return consumer;
    }

    /// <summary>Creates a member of a share group, which uses topics as a work queue.</summary>
    /// <exception cref="ArgumentException">An option is invalid, or a type has no deserializer.</exception>
    public ShareConsumer<TKey, TValue> CreateShareConsumer<TKey, TValue>(ShareConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        SerdeChecks.LogProblems(Options, isWriting: false, options.KeyDeserializer, options.ValueDeserializer);
        var consumer = new ShareConsumer<TKey, TValue>(Core, options);
        Core.Register(consumer);
        return consumer;
    }

    /// <summary>
    /// Checks early that the cluster is reachable. Tries each broker once, without retries. An unresponsive broker is
    /// skipped after two seconds, except the last, which gets <see cref="RaftLogClientOptions.ConnectTimeout"/>.
    /// </summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    public Task ConnectAsync(CancellationToken ct = default) => Core.ConnectAsync(ct);

    /// <summary>
    /// Disposes the consumers, which leave their groups, and then the producers, which flush. Then closes all
    /// connections. Later calls do nothing.
    /// </summary>
    public ValueTask DisposeAsync() => Core.DisposeAsync();
}
