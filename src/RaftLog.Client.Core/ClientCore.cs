using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client;

/// <summary>
/// The connections, metadata and memory that the producers, consumers and admin client of one
/// <c>RaftLogClient</c> share. Thread-safe.
/// </summary>
internal sealed class ClientCore : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ConnectionSet _connections;
    private readonly ConnectionSet _probeConnections;
    private readonly HashSet<IAsyncDisposable> _producers = [];
    private readonly HashSet<IAsyncDisposable> _consumers = [];
    private bool _isDisposed;

    /// <param name="options">The client's options.</param>
    /// <param name="frames">The buffers of requests and responses.</param>
    internal ClientCore(RaftLogClientOptions options, PayloadPool frames)
    {
        Options = options;
        Options.Check();
        Services = new ConnectionServices(Options, frames);
        _connections = new ConnectionSet(Services);
        ProduceConnections = new ConnectionSet(Services);
        Memory = new MemoryBudget(Options.MemoryBytesMax);
        Calls = new BrokerCalls(Options, _connections);
        _probeConnections = new ConnectionSet(Services);
        Probes = new BrokerProbes(Options, new BrokerCalls(Options, _probeConnections));
        Metadata = new ClusterMetadata(Options, Probes);
        Leaders = new LeaderCalls(Options, Metadata, _connections);
    }

    internal string? ClusterId => Metadata.View.ClusterId;

    internal RaftLogClientOptions Options { get; }

    internal TimeProvider Time => Options.TimeProvider;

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

    internal RetryDeadline NewCallDeadline(string operation) => new(operation, Options.CallTimeout, Options);

    internal async Task ConnectAsync(CancellationToken ct)
    {
        Disposal.ThrowIfClient(_isDisposed);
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

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
        }

        // A consumer's handlers and callbacks may still send records, and the callbacks may throw.
        try
        {
            await DisposeAllAsync(_consumers).ConfigureAwait(false);
        }
        finally
        {
            await DisposeAllAsync(_producers).ConfigureAwait(false);
            CloseIfUnused();
        }
    }

    internal void Unregister(IAsyncDisposable child)
    {
        lock (_gate)
        {
            _producers.Remove(child);
            _consumers.Remove(child);
        }

        CloseIfUnused();
    }

    private Task DisposeAllAsync(HashSet<IAsyncDisposable> children)
    {
        IAsyncDisposable[] open;
        lock (_gate)
            open = [.. children];
        return Task.WhenAll(open.Select(static child => child.DisposeAsync().AsTask()));
    }

    /// <summary>
    /// Closes the connections after the last producer, consumer or reader has closed. A consumer disposed from its own
    /// callback closes later and must still commit.
    /// </summary>
    private void CloseIfUnused()
    {
        lock (_gate)
        {
            if (!_isDisposed || _producers.Count + _consumers.Count > 0)
                return;
        }

        ProduceConnections.Dispose();
        _probeConnections.Dispose();
        _connections.Dispose();
    }

    internal void Register(IAsyncDisposable child, bool isProducer = false)
    {
        lock (_gate)
        {
            Disposal.ThrowIfClient(_isDisposed);
            (isProducer ? _producers : _consumers).Add(child);
        }
    }
}
