using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Producing;
using RaftLog.Client.Producing.Transactions;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>
/// A client for one RaftLog or Apache Kafka cluster. Create one per cluster and reuse it, because it owns the
/// connections, buffer memory and metadata cache. Thread-safe.
/// </summary>
public sealed class RaftLogClient : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ConnectionSet _connections;
    private readonly ConnectionSet _probeConnections;
    private readonly HashSet<IAsyncDisposable> _children = [];
    private bool _isDisposed;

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
        Options = (options ?? new RaftLogClientOptions()).Copy();
        Options.Check();
        Services = new ConnectionServices(Options, new PayloadPool());
        _connections = new ConnectionSet(Services);
        ProduceConnections = new ConnectionSet(Services);
        Memory = new MemoryBudget(Options.MemoryBytesMax);
        Calls = new BrokerCalls(Options, _connections);
        _probeConnections = new ConnectionSet(Services);
        Probes = new BrokerProbes(Options, new BrokerCalls(Options, _probeConnections));
        Metadata = new ClusterMetadata(Options, Probes);
        Leaders = new LeaderCalls(Options, Metadata, _connections);
        Admin = new AdminClient(this);
    }

    /// <summary>The cluster id; null until a broker has responded.</summary>
    public string? ClusterId => Metadata.View.ClusterId;

    /// <summary>Manages topics, groups, transactions, brokers and ACLs.</summary>
    public AdminClient Admin { get; }

    internal RaftLogClientOptions Options { get; }

    internal ConnectionServices Services { get; }

    internal BrokerCalls Calls { get; }

    internal BrokerProbes Probes { get; }

    internal LeaderCalls Leaders { get; }

    internal ClusterMetadata Metadata { get; }

    /// <summary>
    /// Connections shared by all non-transactional producers. They carry no long-running requests, which would delay
    /// the produce requests behind them.
    /// </summary>
    internal ConnectionSet ProduceConnections { get; }

    internal MemoryBudget Memory { get; }

    /// <summary>Creates a producer. Create one per pair of key and value types, and reuse it.</summary>
    /// <param name="options">Null for the defaults, which are safe.</param>
    /// <exception cref="ArgumentException">An option is invalid, or a type has no serializer.</exception>
    public Producer<TKey, TValue> CreateProducer<TKey, TValue>(ProducerOptions<TKey, TValue>? options = null)
    {
        options ??= new ProducerOptions<TKey, TValue>();
        var keys = options.KeySerializer ?? Serdes.Default<TKey>(nameof(options.KeySerializer));
        var values = options.ValueSerializer ?? Serdes.Default<TValue>(nameof(options.ValueSerializer));
        var settings = options.Check();
        if (settings.Transactions is { } transactions)
        {
            var session = new TransactionSession(this, settings, transactions);
            Register(session);
            return new Producer<TKey, TValue>(session, keys, values);
        }

        var records = new RecordAccumulator(this, settings, ProduceConnections);
        Register(records);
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
        var limits = new FetchLimits(
            options.FetchWaitMax,
            options.FetchBytesMax,
            options.PartitionBytesMax,
            options.Isolation
        );
        var reader = new Reader<TKey, TValue>(this, topic, limits, keys, values);
        Register(reader);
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
        var consumer = new Consumer<TKey, TValue>(this, settings, keys, values);
        Register(consumer);
        return consumer;
    }

    /// <summary>Creates a member of a share group, which uses topics as a work queue.</summary>
    /// <exception cref="ArgumentException">An option is invalid, or a type has no deserializer.</exception>
    public ShareConsumer<TKey, TValue> CreateShareConsumer<TKey, TValue>(ShareConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var consumer = new ShareConsumer<TKey, TValue>(this, options);
        Register(consumer);
        return consumer;
    }

    /// <summary>
    /// Checks early that the cluster is reachable. Tries each broker once, without retries. An unresponsive broker is
    /// skipped after two seconds, except the last, which gets <see cref="RaftLogClientOptions.ConnectTimeout"/>.
    /// </summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    public async Task ConnectAsync(CancellationToken ct = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var retryDeadline = new RetryDeadline(
            $"Connecting to {Options.BootstrapServers}",
            Options.ConnectTimeout,
            Options
        );
        try
        {
            await Metadata
                .RequestAsync([], mayCreate: false, ct, lastTimeout: Options.ConnectTimeout)
                .ConfigureAwait(false);
        }
        catch (CallFailedException e)
        {
            // Prefer to report an authentication failure over an unreachable broker, because all brokers have the same
            // users.
            throw retryDeadline.Failure(e.Problem.AuthenticationFailure ?? e.Problem);
        }
    }

    /// <summary>
    /// Disposes the producers, which flush, and the consumers, which leave their groups. Then closes all connections.
    /// Later calls do nothing.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        IAsyncDisposable[] children;
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            children = [.. _children];
        }

        try
        {
            await Task.WhenAll(children.Select(static child => child.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
        finally
        {
            // The application's callbacks may throw.
            CloseIfUnused();
        }
    }

    /// <summary>Stops tracking a disposed producer, consumer or reader.</summary>
    internal void Unregister(IAsyncDisposable child)
    {
        lock (_gate)
            _children.Remove(child);
        CloseIfUnused();
    }

    /// <summary>
    /// Closes the connections after the last producer, consumer or reader has closed. A consumer disposed from its own
    /// callback closes later and must still commit.
    /// </summary>
    private void CloseIfUnused()
    {
        lock (_gate)
        {
            if (!_isDisposed || _children.Count > 0)
                return;
        }

        ProduceConnections.Dispose();
        _probeConnections.Dispose();
        _connections.Dispose();
    }

    private void Register(IAsyncDisposable child)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _children.Add(child);
        }
    }
}
