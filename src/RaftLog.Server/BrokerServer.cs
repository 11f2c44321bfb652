using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Health;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.Observability;

namespace RaftLog.Server;

/// <summary>
/// A running broker: storage, Raft groups and listeners. The executable and the tests host it the same way. It has no
/// static state, so one process can run several.
/// </summary>
public sealed class BrokerServer : IAsyncDisposable
{
    private readonly BrokerNode _node;
    private readonly ClusterMember _member;
    private readonly Endpoints _endpoints;
    private readonly BrokerHealth _health;
    private readonly RateLimitedLogger _rateLimitedLoggers;
    private readonly ILogger _logger;
    private readonly MemoryReclaimer _reclaimer;
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isStopping;

    private BrokerServer(
        BrokerNode node,
        ClusterMember member,
        Endpoints endpoints,
        BrokerHealth health,
        RateLimitedLogger loggers
    )
    {
        (_node, _member, _endpoints, _health, _rateLimitedLoggers) = (node, member, endpoints, health, loggers);
        _logger = loggers.CreateLogger("RaftLog.Server");
        _reclaimer = new MemoryReclaimer(
            node.Payloads,
            node.TailCache,
            endpoints.SocketBlocks,
            node.Limits.Memory,
            node.OwnsProcess,
            node.Time,
            _logger
        );
    }

    /// <summary>This broker's view of the metadata, for in-process tests.</summary>
    internal ClusterMember Member => _member;

    /// <summary>The storage and Raft groups, for in-process tests.</summary>
    internal BrokerNode Node => _node;

    /// <summary>The state of the client connections, for in-process tests.</summary>
    internal ConnectionServices Connections => _endpoints.Composition.Connections;

    /// <summary>The bound addresses of the Kafka listeners, in configuration order.</summary>
    public IReadOnlyList<IPEndPoint> KafkaEndpoints => _endpoints.Kafka;

    /// <summary>The bound address of the admin endpoint.</summary>
    public IPEndPoint AdminEndpoint => _endpoints.Admin;

    /// <summary>True when the admin endpoint speaks HTTPS.</summary>
    public bool IsAdminEncrypted => _node.Options.Admin.Tls.Certificate is not null;

    /// <summary>Host and port of the first listener, for a client's <c>bootstrap.servers</c>.</summary>
    public string BootstrapServers => KafkaEndpoints[0].ToString();

    /// <summary>The URL of the schema registry; null unless <c>schemaRegistry.port</c> is set.</summary>
    public string? SchemaRegistryUrl => _endpoints.Composition.Registry?.Url;

    /// <summary>True when this start created the data directory. Always true for an in-memory broker.</summary>
    public bool IsFirstStart => _node.IsFirstStart;

    /// <summary>The broker's health, for the hosting application.</summary>
    public IBrokerHealth Health => _health;

    /// <summary>
    /// Completes when the broker has stopped. Faults when the broker cannot continue and must be restarted.
    /// </summary>
    public Task Completion => _completion.Task;

    /// <summary>Starts a broker; completes once Kafka clients can be served.</summary>
    /// <exception cref="BrokerStartException">
    /// The broker cannot start. The message gives the cause and the fix.
    /// </exception>
    public static async Task<BrokerServer> StartAsync(
        BrokerOptions options,
        BrokerDependencies? dependencies = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var errors = BrokerOptionsChecks.Of(options, new KafkaConfigRules());
        if (errors.Count > 0)
            throw new BrokerStartException(string.Join('\n', errors));
        OpenSsl.Load();
        while (true)
        {
            try
            {
                return await StartOnceAsync(options, dependencies ?? new(), cancellationToken);
            }
            catch (MetadataSupersededException)
            {
                // The next attempt quarantines the metadata log before it opens anything.
            }
        }
    }

    /// <summary>
    /// Stops the broker. Transfers leadership, stops accepting connections and finishes in-flight requests, all within
    /// about <paramref name="drain"/>. Then flushes and closes every log.
    /// </summary>
    public async Task StopAsync(TimeSpan drain)
    {
        if (Interlocked.Exchange(ref _isStopping, 1) != 0)
        {
            await Completion;
            return;
        }

        // The process may be killed during shutdown, so write the suppressed log lines first.
        _rateLimitedLoggers.FlushSuppressed();
        _reclaimer.Dispose();
        try
        {
            _health.State = BrokerState.Draining;
            await _member.LeaveAsync(drain / 2);
            await _endpoints.DrainAsync(drain / 2, _node.Time, _node.DisconnectAsync);
            await _member.DisposeAsync();
            await _node.CloseAsync();
            _rateLimitedLoggers.Dispose();
            ServerLog.Stopped(_logger);
            _completion.TrySetResult();
        }
        catch (Exception e)
        {
            _rateLimitedLoggers.Dispose();
            _completion.TrySetException(e);
            throw;
        }
    }

    /// <summary>
    /// Runs all work that became due when <see cref="BrokerDependencies.Calendar"/> was advanced, and waits for it.
    /// </summary>
    internal async Task CatchUpWithCalendarAsync()
    {
        await _node.Host.RunMaintenanceAsync();
        await _node.Host.EnforceRetentionAsync(); // a maintenance round enforces retention only after its interval
        await SweepCoordinatorsAsync();
    }

    /// <summary>Waits until the coordinators have loaded, and have run their due work.</summary>
    internal Task SweepCoordinatorsAsync() => _endpoints.Composition.SweepCoordinatorsAsync();

    internal IReadOnlyCollection<ApiKey> ServedApis => _endpoints.Composition.ApiKeys;

    /// <summary>Drops all client connections, for client tests. Clients may reconnect immediately.</summary>
    internal void CutConnections() => _endpoints.Composition.AbortConnections();

    /// <summary>
    /// Simulates a kill for in-process tests: notifies no broker, transfers no leadership and writes no clean-shutdown
    /// marker.
    /// </summary>
    internal async Task CrashAsync()
    {
        if (Interlocked.Exchange(ref _isStopping, 1) != 0)
            return;
        _reclaimer.Dispose();
        await _node.DisconnectAsync();
        await _endpoints.DisposeAsync();
        await _member.DisposeAsync();
        await _node.AbandonAsync();
        _rateLimitedLoggers.Dispose();
        _completion.TrySetResult();
    }

    private static async Task<BrokerServer> StartOnceAsync(
        BrokerOptions options,
        BrokerDependencies dependencies,
        CancellationToken cancellationToken
    )
    {
        var time = dependencies.EffectiveTime;
        var metrics = new BrokerMetrics(options.Metrics, Names.ForMetrics(), time);
        var loggers = new RateLimitedLogger(
            new EventHistoryLogger(dependencies.LoggerFactory ?? NullLoggerFactory.Instance, metrics.History),
            time
        );
        var health = new BrokerHealth();
        var limits = dependencies.TuneLimits(ResourceLimits.Detect(options, dependencies.BrokersInProcess));
        var listensToPeers = !PeerListener.IsStandalone(options) && dependencies.OpenPeerNetwork is null;
        var endpointsTask = Task.Run(
            () =>
                dependencies.OpenEndpoints?.Invoke(metrics, health, loggers)
                ?? new UnboundEndpoints(options, limits, listensToPeers, metrics, health, time, loggers)
                {
                    RequestFaults = dependencies.RequestFaults,
                    Tuning = dependencies.TuneRequests,
                },
            CancellationToken.None
        );
        try
        {
            var node = StartError.Wrap(() =>
                BrokerNode.Open(options, limits, dependencies.ForNode(), metrics, time, loggers)
            );
            return await StartAsync(node, endpointsTask, metrics, health, loggers, cancellationToken);
        }
        catch
        {
            loggers.Dispose();
            throw;
        }
        finally
        {
            await (await endpointsTask).DisposeAsync();
        }
    }

    private static async Task<BrokerServer> StartAsync(
        BrokerNode node,
        Task<IUnboundEndpoints> endpointsTask,
        BrokerMetrics metrics,
        BrokerHealth health,
        RateLimitedLogger loggers,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await node.ConnectAsync(cancellationToken);
            var unbound = await endpointsTask;
            node.ListenersWithoutKeys = unbound.ListenersWithoutKeys;
            node.KerberosProblems = unbound.KerberosProblems;
            var endpoints = await unbound.BindAsync(node.Network, cancellationToken);
            node.Limits.Report(node.Logger);
            try
            {
                var member = await FormOrFailAsync(node, endpoints, metrics, health, loggers, cancellationToken);
                health.State = BrokerState.Ready;
                var server = new BrokerServer(node, member, endpoints, health, loggers);
                _ = server.WatchJournalFailureAsync();
                _ = server.WatchDataDirectoryAsync(BrokerStorage.PathOf(node.Options.Node));
                _ = server.WatchMetadataRecoveryAsync();
                _ = server.FailWhenAsync(node.History.Abandoned);
                _ = server.FailWhenAsync(member.Rejected);
                return server;
            }
            catch
            {
                await endpoints.DisposeAsync();
                throw;
            }
        }
        catch
        {
            await node.AbortStartAsync();
            throw;
        }
    }

    /// <summary>
    /// Faults <c>Completion</c> when the state journal fails. Without persisted votes no partition here can change
    /// leader, and nothing else would detect that.
    /// </summary>
    private async Task WatchJournalFailureAsync()
    {
        var failure = await _node.JournalFailed;
        _rateLimitedLoggers.Dispose();
        _completion.TrySetException(failure);
    }

    /// <summary>
    /// Faults <c>Completion</c> when the data directory is deleted. The broker would otherwise keep acknowledging
    /// records that its next start cannot find.
    /// </summary>
    private async Task WatchDataDirectoryAsync(string path)
    {
        await _node.DirectoryDeleted;
        if (Volatile.Read(ref _isStopping) == 0)
            _completion.TrySetException(
                new DirectoryNotFoundException(
                    $"Data directory {path} was deleted or moved while the broker was running. Put it back before you start the broker again, or the broker starts empty."
                )
            );
    }

    /// <summary>
    /// Faults <c>Completion</c> when a recovery supersedes the metadata. In-memory metadata cannot roll back, so the
    /// host must restart the broker.
    /// </summary>
    private async Task WatchMetadataRecoveryAsync()
    {
        await _node.Recovery.Superseded;
        if (Volatile.Read(ref _isStopping) == 0)
            _completion.TrySetException(new MetadataSupersededException());
    }

    /// <summary>
    /// Faults <c>Completion</c> when the cluster was rolled back, or this broker was replaced, while it kept running.
    /// </summary>
    private async Task FailWhenAsync(Task<BrokerStartException> rejection) =>
        _completion.TrySetException(await rejection);

    /// <summary>
    /// Joins the cluster, but aborts if the journal fails, or the metadata is superseded or abandoned. Startup would
    /// otherwise wait for other brokers forever.
    /// </summary>
    private static async Task<ClusterMember> FormOrFailAsync(
        BrokerNode node,
        Endpoints endpoints,
        BrokerMetrics metrics,
        BrokerHealth health,
        ILoggerFactory loggers,
        CancellationToken cancellationToken
    )
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var forming = FormAsync(node, endpoints, metrics, health, loggers, cancellation.Token);
        await Task.WhenAny(forming, node.JournalFailed, node.Recovery.Superseded, node.History.Abandoned);
        if (forming.IsCompleted && !node.Recovery.Superseded.IsCompleted)
            return await forming;
        await cancellation.CancelAsync();
        await Task.WhenAny(forming);
        if (forming.IsCompletedSuccessfully)
            await (await forming).DisposeAsync();
        if (node.History.Abandoned.IsCompleted)
            throw await node.History.Abandoned;
        if (!node.JournalFailed.IsCompleted)
            throw new MetadataSupersededException();
        var failure = await node.JournalFailed;
        throw new BrokerStartException($"{failure.Message} Start the broker again.", failure);
    }

    private static async Task<ClusterMember> FormAsync(
        BrokerNode node,
        Endpoints endpoints,
        BrokerMetrics metrics,
        BrokerHealth health,
        ILoggerFactory loggers,
        CancellationToken cancellationToken
    )
    {
        await Task.Run(() => StartError.Wrap(node.RecoverWal), cancellationToken);
        var member = await node.FormAsync(cancellationToken);
        try
        {
            metrics.Identity.Joined(member.Metadata.SelfId.Value, member.Metadata.ClusterId, node.Options.Node.Rack);
            metrics.State.ReadFrom(new MetricsSource(node, member));
            metrics.Resources.WatchOutOfFiles(() => new ReplicaHealthSnapshot(node, member).OutOfFiles().Count);
            health.Watch(node, member);
            endpoints.Composition.CreateServices(node, member, health, metrics, loggers);
            await member.JoinAsync(endpoints.Advertised, endpoints.Peer, cancellationToken);
            endpoints.Open();
            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync(TimeSpan.FromSeconds(5));
}
