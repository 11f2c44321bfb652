using System.Collections.Immutable;
using System.Globalization;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Net;
using RaftLog.Protocol;
using RaftLog.Server;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Storage.Disks;

namespace RaftLog.Testing;

/// <summary>A restartable broker whose options, port and data persist across runs. Not thread-safe.</summary>
internal sealed class HostedBroker : IAsyncDisposable
{
    /// <summary>The placeholder data directory of an in-memory broker.</summary>
    private const string InMemoryPath = "/in-memory";

    /// <summary>An in-memory disk does not block, so few threads are enough.</summary>
    private const int DiskThreads = 2;

    /// <summary>
    /// The heartbeat interval between brokers. It is short because the in-process network is reliable, but with
    /// headroom for a busy machine.
    /// </summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(300);

    private static readonly SessionOptions Sessions = new()
    {
        Timeout = TimeSpan.FromSeconds(3),
        HeartbeatInterval = TimeSpan.FromMilliseconds(200),
        RetryInterval = TimeSpan.FromMilliseconds(10),
        DuplicateRegistrationTimeout = TimeSpan.FromSeconds(6),
    };

    /// <summary>
    /// In-flight requests complete immediately, so this timeout matters only for clients that do not read their
    /// responses.
    /// </summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A generous limit: leaders are normally elected within milliseconds.</summary>
    private static readonly TimeSpan LeadersTimeout = TimeSpan.FromSeconds(5);

    private readonly BrokerOptions _options;
    private readonly ILoggerFactory? _loggers;
    private readonly ClusterNodeSettings? _node;
    private readonly SessionOptions _sessions;
    private readonly TimeProvider? _clock;
    private readonly RequestTuning _tuneRequests;
    private readonly bool _poisonsPayloads;
    private readonly TestObjectStore? _objectStore;
    private MemoryDisk? _memory;
    private BrokerServer? _server;
    private readonly ReservedPorts _reservedPorts = new();
    private int _boots;
    private bool _isDisposed;

    /// <param name="options">The options, which are copied.</param>
    /// <param name="node">The cluster settings; null for a standalone broker.</param>
    internal HostedBroker(EmbeddedBrokerOptions options, ClusterNodeSettings? node = null)
    {
        _node = node;
        _clock = options.Clock;
        (_tuneRequests, _poisonsPayloads) = (options.TuneRequests, options.PoisonsPayloads);
        _sessions = options.SessionTimeout is { } timeout
            ? Sessions with
            {
                Timeout = timeout,
                DuplicateRegistrationTimeout = timeout * 2,
            }
            : Sessions;
        _loggers = options.LoggerFactory;
        _memory = options.DataDirectory is null && node?.Disk is null ? new MemoryDisk(canLosePower: true) : null;
        _options = new BrokerOptions
        {
            Node = { DataDir = options.DataDirectory ?? InMemoryPath },
            Listeners = [ListenerOf(options.Tls)],
            Admin = { Address = "127.0.0.1", Port = 0 },
            SchemaRegistry = { Port = 0 },
            AutoCreateTopics = options.AutoCreateTopics,
            TopicDefaults = new(options.TopicDefaults, StringComparer.Ordinal),
            Groups = new(options.Groups, StringComparer.Ordinal),
            Transactions = new(options.Transactions, StringComparer.Ordinal),
        };
        if (node is not null)
            Join(node, options.DataDirectory);
        _objectStore = options.ObjectStore;
        if (_objectStore is not null)
            _options.Tiering = new() { Url = $"file://{InMemoryPath}", UploadInterval = TimeSpan.FromSeconds(1) };
        SecuritySetup.Configure(options, _options);
        options.Alter?.Invoke(_options);
        Faults = new BrokerFaults(this);
        Time = node?.Time ?? new BrokerTime(() => _server?.CatchUpWithCalendarAsync() ?? Task.CompletedTask);
    }

    /// <summary>The broker's address for clients. Valid after the first start.</summary>
    internal string BootstrapServers =>
        string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_options.Listeners[0].Port}");

    /// <summary>Valid after the first start.</summary>
    internal string SchemaRegistryUrl { get; private set; } = "";

    internal BrokerFaults Faults { get; }

    internal BrokerTime Time { get; }

    /// <summary>The supported APIs. Valid after the first start.</summary>
    internal IReadOnlyCollection<ApiKey> ServedApis { get; private set; } = [];

    /// <summary>Null while the broker is down.</summary>
    internal BrokerServer? Server => _server;

    internal void CutConnections() => _server?.CutConnections();

    /// <summary>Makes the broker check its free disk space now.</summary>
    internal Task CheckDiskAsync() => _server?.Node.Host.RunMaintenanceAsync() ?? Task.CompletedTask;

    /// <exception cref="BrokerStartException">The broker failed to start.</exception>
    /// <exception cref="ObjectDisposedException">The broker was disposed.</exception>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(EmbeddedBroker));
        if (_server is not null)
            throw new InvalidOperationException("The broker is already running.");
        _reservedPorts.OnBrokerStarting();
        foreach (var listener in _options.Listeners)
            listener.Port = _reservedPorts.Choose(listener.Address, listener.Port);
        _options.Admin.Port = _reservedPorts.Choose(_options.Admin.Address, _options.Admin.Port);
        (Faults.Requests.IsSilent, Faults.Disk.IsOff) = (false, false);
        _server = await StartServerAsync(cancellationToken).ConfigureAwait(false);
        if (_server.SchemaRegistryUrl is { } url)
            (SchemaRegistryUrl, _options.SchemaRegistry.Port) = (url, new Uri(url).Port);
        ServedApis = _server.ServedApis;
        foreach (var (listener, endpoint) in _options.Listeners.Zip(_server.KafkaEndpoints))
            listener.Port = endpoint.Port;
        _options.Admin.Port = _server.AdminEndpoint?.Port ?? _options.Admin.Port;

        // A coordinator that loads after the clock has advanced would start its timers from the new time.
        await _server.SweepCoordinatorsAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    internal async Task StopAsync(TimeSpan? drain = null)
    {
        if (_server is not { } server)
            return;
        await server.StopAsync(drain ?? DrainTimeout).ConfigureAwait(false);
        MarkStopped();
    }

    /// <summary>
    /// Simulates a power loss, which discards data that was not fsynced. With real files, simulates only a process
    /// kill.
    /// </summary>
    internal async Task CrashAsync()
    {
        if (_server is not { } server)
            return;

        // Cut off clients first, so that none gets an acknowledgment for lost data or any response after the power
        // loss.
        Faults.Requests.IsSilent = true;
        server.CutConnections();
        if (_memory is { } memory)
            (_memory, _boots) = (memory.CutPower(), _boots + 1);
        Faults.Disk.IsOff = true;
        await server.CrashAsync().ConfigureAwait(false);
        MarkStopped();
    }

    /// <summary>Creates the missing topics and waits until they are usable.</summary>
    /// <exception cref="ArgumentException">The broker rejected a topic.</exception>
    internal async Task CreateTopicsAsync(List<NewTopic> topics, CancellationToken cancellationToken)
    {
        var metadata = (_server ?? throw new InvalidOperationException("The broker is down.")).Member.Metadata;
        var before = metadata.Image;
        ImmutableArray<NewTopic> missing =
        [
            .. topics.Where(t => !before.TryGetTopic(t.Name, out _)).Select(t => t with { Id = metadata.NewTopicId() }),
        ];
        if (missing.IsEmpty)
            return;
        var results = await metadata
            .DecideAsync(machine => machine.DecideCreateTopics(missing, validateOnly: false), cancellationToken)
            .ConfigureAwait(false);
        if (results.FirstOrDefault(static r => r.Error != ErrorCode.None) is { } rejected)
            throw new ArgumentException(
                $"Topic '{rejected.Name}' cannot be created: {rejected.Message ?? rejected.Error.DefaultMessage()}",
                nameof(topics)
            );
        await metadata
            .WaitForLeadersAsync(before, missing.Select(static t => t.Name), LeadersTimeout)
            .ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;

        // Clear the faults, so that a finished test does not wait for a simulated slow disk.
        Faults.Heal();
        await StopAsync().ConfigureAwait(false);
        _reservedPorts.Dispose();
        _memory = null;
    }

    /// <summary>
    /// Configures cluster membership. The seed addresses are placeholders, because brokers communicate through
    /// <see cref="MemoryPeers"/>.
    /// </summary>
    private void Join(ClusterNodeSettings node, string? dataDirectory)
    {
        _options.Node.Id = node.NodeId;
        if (dataDirectory is not null)
            _options.Node.DataDir = Path.Combine(dataDirectory, $"node-{node.NodeId}");
        node.ApplyDefaults?.Invoke(_options);
        if (node.Seeds == 0)
            return;
        (_options.Cluster.Heartbeat, _options.Cluster.ElectionTimeout) = (Heartbeat, ElectionTimeout);
        _options.Cluster.PreferredLeaderDelay = TimeSpan.Zero;
        _options.Cluster.Listener.Port = node.NodeId;
        _options.Cluster.Seeds =
        [
            .. Enumerable
                .Range(1, node.Seeds)
                .Select(static id => new SeedOptions { Id = id, Address = $"127.0.0.1:{id}" }),
        ];
    }

    private async Task<BrokerServer> StartServerAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await BrokerServer.StartAsync(_options, Dependencies(), cancellationToken).ConfigureAwait(false);
        }
        catch (BrokerStartException e)
            when (e.InnerException is ListenException { Address.Port: > 0 and var taken }
                && taken == _options.SchemaRegistry.Port
            )
        {
            // Another program took the registry's port during the restart. A test without schemas must still pass.
            _options.SchemaRegistry.Port = 0;
            return await StartServerAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void MarkStopped()
    {
        _server = null;
        int?[] ports =
        [
            .. _options.Listeners.Select(static each => each.Port),
            _options.Admin.Port,
            _options.SchemaRegistry.Port,
        ];
        foreach (var port in ports.OfType<int>())
            _reservedPorts.Reserve(port);
    }

    private static ListenerOptions ListenerOf(ListenerTlsOptions? tls)
    {
        var listener = new ListenerOptions { Address = "127.0.0.1", Port = 0 };
        if (tls is not null)
            (listener.Security, listener.Tls) = (ListenerSecurity.Tls, tls);
        return listener;
    }

    private BrokerDependencies Dependencies() =>
        new()
        {
            LoggerFactory = _loggers,
            Time = _clock,
            Calendar = _clock ?? Time,
            ObjectStore = _objectStore?.Store,
            OpenDisk = location => new FaultyDisk(_memory ?? _node?.Disk ?? new PosixDisk(location), Faults.Disk),
            RequestFaults = Faults.Requests,
            BootId = _memory is null ? null : string.Create(CultureInfo.InvariantCulture, $"boot-{_boots}"),
            TuneLimits = limits =>
                (_memory ?? _node?.Disk) is MemoryDisk
                    ? limits with
                    {
                        Threads = limits.Threads with { Flush = DiskThreads, Commit = 1, Read = DiskThreads },
                    }
                    : limits,
            TuneRequests = _tuneRequests,
            PoisonsPayloads = _poisonsPayloads,
            OpenPeerNetwork = _node?.OpenNetwork,
            Sessions = _node is null ? null : _sessions,
        };
}
