using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Producing;
using RaftLog.Client.Reading;
using RaftLog.Client.Transactions;

namespace RaftLog.Client;

/// <summary>
/// A client of one cluster, RaftLog's or Apache Kafka's. Make one for each cluster and keep it: it owns the connections, the memory and what is known
/// of the cluster. Thread-safe.
/// </summary>
public sealed class RaftLogClient : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ConnectionSet _connections;
    private readonly ConnectionSet _probeConnections;
    private readonly HashSet<IAsyncDisposable> _children = [];
    private bool _isDisposed;

    /// <summary>A client of the cluster that one of these brokers belongs to. Connects when it is first used.</summary>
    /// <param name="bootstrapServers">See <see cref="RaftLogClientOptions.BootstrapServers"/>.</param>
    /// <exception cref="ArgumentException">That is no list of brokers.</exception>
    public RaftLogClient(string bootstrapServers)
        : this(new RaftLogClientOptions { BootstrapServers = bootstrapServers })
    {
    }

    /// <summary>A client with options. Connects when it is first used.</summary>
    /// <param name="options">Copied; null for a broker on this machine.</param>
    /// <exception cref="ArgumentException">An option is wrong.</exception>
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

    /// <summary>The cluster's id; null until a broker has answered.</summary>
    public string? ClusterId => Metadata.View.ClusterId;

    /// <summary>Looks after topics, groups, transactions, brokers and permissions.</summary>
    public AdminClient Admin { get; }

    internal RaftLogClientOptions Options { get; }

    internal ConnectionServices Services { get; }

    internal BrokerCalls Calls { get; }

    internal BrokerProbes Probes { get; }

    internal LeaderCalls Leaders { get; }

    internal ClusterMetadata Metadata { get; }

    /// <summary>Those of all producers without transactions: nothing on them waits at the broker for longer than a write takes.</summary>
    internal ConnectionSet ProduceConnections { get; }

    internal MemoryBudget Memory { get; }

    /// <summary>A producer. Make one for each pair of types and keep it.</summary>
    /// <param name="options">Null for the defaults, which are safe.</param>
    /// <exception cref="ArgumentException">An option is wrong, or a type needs a serializer.</exception>
    public Producer<TKey, TValue> CreateProducer<TKey, TValue>(ProducerOptions<TKey, TValue>? options = null)
    {
        options ??= new ProducerOptions<TKey, TValue>();
        var keys = options.KeySerializer ?? Serdes.Default<TKey>(nameof(options.KeySerializer));
        var values = options.ValueSerializer ?? Serdes.Default<TValue>(nameof(options.ValueSerializer));
        var settings = options.Check();
        if (settings.Transactions is { } transactions)
        {
            var session = new TransactionSession(this, settings, transactions);
            Adopt(session);
            return new Producer<TKey, TValue>(session, keys, values);
        }

        var records = new RecordAccumulator(this, settings, ProduceConnections);
        Adopt(records);
        return new Producer<TKey, TValue>(records, keys, values);
    }

    /// <summary>A reader of one topic, without a group.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is wrong, or a type needs a deserializer.</exception>
    public Reader<TKey, TValue> CreateReader<TKey, TValue>(string topic, ReaderOptions<TKey, TValue>? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        options ??= new ReaderOptions<TKey, TValue>();
        options.Check();
        var keys = options.KeyDeserializer ?? Serdes.Default<TKey>(nameof(options.KeyDeserializer));
        var values = options.ValueDeserializer ?? Serdes.Default<TValue>(nameof(options.ValueDeserializer));
        var limits = new FetchLimits(options.FetchWaitMax, options.FetchBytesMax, options.PartitionBytesMax, options.Isolation);
        var reader = new Reader<TKey, TValue>(this, topic, limits, keys, values);
        Adopt(reader);
        return reader;
    }

    /// <summary>A consumer that shares topics with the others of its group.</summary>
    /// <param name="options">At least <see cref="ConsumerOptions{TKey,TValue}.GroupId"/> and <see cref="ConsumerOptions{TKey,TValue}.Topics"/>.</param>
    /// <exception cref="ArgumentException">An option is wrong, or a type needs a deserializer.</exception>
    public Consumer<TKey, TValue> CreateConsumer<TKey, TValue>(ConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var settings = options.Check();
        var keys = options.KeyDeserializer ?? Serdes.Default<TKey>(nameof(options.KeyDeserializer));
        var values = options.ValueDeserializer ?? Serdes.Default<TValue>(nameof(options.ValueDeserializer));
        var consumer = new Consumer<TKey, TValue>(this, settings, keys, values);
        Adopt(consumer);
        return consumer;
    }

    /// <summary>
    /// Connects, to find out early whether the cluster can be reached: asks each broker of the list once, and does not try again. One that is silent is
    /// left for the next after two seconds; the last one has <see cref="RaftLogClientOptions.ConnectTimeout"/>.
    /// </summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    public async Task ConnectAsync(CancellationToken ct = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var patience = new Patience($"Connecting to {Options.BootstrapServers}", Options.ConnectTimeout, Options);
        try
        {
            await Metadata.AskAsync([], mayCreate: false, ct, lastTimeout: Options.ConnectTimeout).ConfigureAwait(false);
        }
        catch (CallFailedException e)
        {
            throw patience.Failure(e.Problem);
        }
    }

    /// <summary>Disposes the producers, which send what they have, and the consumers, which leave their groups; then closes all connections. A second call does nothing.</summary>
    public async ValueTask DisposeAsync()
    {
        IAsyncDisposable[] children;
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            children = [.. _children];
        }

        try
        {
            await Task.WhenAll(children.Select(static child => child.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
        finally
        {
            // The program's callbacks may throw.
            CloseAfterAll();
        }
    }

    /// <summary>Lets go of one that was disposed.</summary>
    internal void Forget(IAsyncDisposable child)
    {
        lock (_gate) _children.Remove(child);
        CloseAfterAll();
    }

    /// <summary>A consumer that is disposed in a callback of its own ends later than the call, and still has to commit.</summary>
    private void CloseAfterAll()
    {
        lock (_gate)
        {
            if (!_isDisposed || _children.Count > 0) return;
        }

        ProduceConnections.Dispose();
        _probeConnections.Dispose();
        _connections.Dispose();
    }

    private void Adopt(IAsyncDisposable child)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _children.Add(child);
        }
    }
}
