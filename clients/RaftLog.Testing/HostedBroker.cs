using System.Collections.Immutable;
using System.Globalization;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting.Control;
using RaftLog.Storage.Disks;

namespace RaftLog.Testing;

/// <summary>One broker that goes down and comes back: its options, its port and its data outlive each run. One call at a time.</summary>
internal sealed class HostedBroker : IAsyncDisposable
{
    /// <summary>What a broker without a folder says that its folder is.</summary>
    private const string NoFolder = "/in-memory";

    /// <summary>A disk in memory keeps nobody waiting.</summary>
    private const int DiskThreads = 2;

    private const int ReplicasMax = 3;

    /// <summary>Nothing gets lost between brokers in one process, but the machine may be busy.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(300);

    private static readonly SessionOptions Sessions = new()
    {
        Timeout = TimeSpan.FromSeconds(3),
        BeatInterval = TimeSpan.FromMilliseconds(200),
        RetryInterval = TimeSpan.FromMilliseconds(10),
        DuplicatePatience = TimeSpan.FromSeconds(6),
    };

    /// <summary>What is under way is answered at once, so this is for clients that do not read.</summary>
    private static readonly TimeSpan Drain = TimeSpan.FromSeconds(1);

    /// <summary>Partitions are led within milliseconds, or something is wrong.</summary>
    private static readonly TimeSpan LeadersPatience = TimeSpan.FromSeconds(5);

    private readonly BrokerOptions _options;
    private readonly ILoggerFactory? _loggers;
    private readonly ClusterPlace? _place;
    private readonly SessionOptions _sessions;
    private MemoryDisk? _memory;
    private BrokerServer? _server;
    private HeldPort? _port;
    private int _boots;
    private bool _isDisposed;

    /// <param name="options">Copied.</param>
    /// <param name="place">Its place among others; null for one that is alone.</param>
    internal HostedBroker(EmbeddedBrokerOptions options, ClusterPlace? place = null)
    {
        _place = place;
        _sessions = options.SessionTimeout is { } timeout ? Sessions with { Timeout = timeout, DuplicatePatience = timeout * 2 } : Sessions;
        _loggers = options.LoggerFactory;
        _memory = options.DataDirectory is null ? new MemoryDisk(canLosePower: true) : null;
        _options = new BrokerOptions
        {
            Node = { DataDir = options.DataDirectory ?? NoFolder },
            Listeners = [ListenerOf(options.Tls)],
            Admin = { Address = "127.0.0.1", Port = 0 },
            AutoCreateTopics = options.AutoCreateTopics,
            TopicDefaults = new(options.TopicDefaults, StringComparer.Ordinal),
            Groups = new(options.Groups, StringComparer.Ordinal),
            Transactions = new(options.Transactions, StringComparer.Ordinal),
        };
        if (place is not null) Join(place, options.DataDirectory);
        SecuritySetup.Configure(options, _options);
        options.Alter?.Invoke(_options);
        Faults = new BrokerFaults(this);
        Time = place?.Time ?? new BrokerTime(() => _server?.CatchUpWithCalendarAsync() ?? Task.CompletedTask);
    }

    /// <summary>Known from the first start on.</summary>
    internal string BootstrapServers => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_options.Listeners[0].Port}");

    internal BrokerFaults Faults { get; }

    internal BrokerTime Time { get; }

    /// <summary>The requests that it answers. Known from the first start on.</summary>
    internal IReadOnlyCollection<ApiKey> ServedApis { get; private set; } = [];

    /// <summary>Null while it is down.</summary>
    internal BrokerServer? Server => _server;

    internal void CutConnections() => _server?.CutConnections();

    /// <summary>Has the broker see at once whether there is room.</summary>
    internal Task LookAtDiskAsync() => _server?.Node.Host.CareNowAsync() ?? Task.CompletedTask;

    /// <exception cref="BrokerStartException">It cannot start; the message says why.</exception>
    /// <exception cref="ObjectDisposedException">Its data are gone.</exception>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(EmbeddedBroker));
        if (_server is not null) throw new InvalidOperationException("The broker runs already.");
        _port?.BrokerStarts();
        (Faults.Requests.IsSilent, Faults.Disk.IsOff) = (false, false);
        _server = await BrokerServer.StartAsync(_options, Dependencies(), cancellationToken).ConfigureAwait(false);
        ServedApis = _server.ServedApis;
        _options.Listeners[0].Port = _server.KafkaEndpoints[0].Port;
        _port?.Dispose();
        _port = null;
    }

    /// <summary>Ends it in order.</summary>
    internal async Task StopAsync()
    {
        if (_server is not { } server) return;
        await server.StopAsync(Drain).ConfigureAwait(false);
        IsDown();
    }

    /// <summary>The power fails: what was not synced is lost. On real files only the process ends.</summary>
    internal async Task CrashAsync()
    {
        if (_server is not { } server) return;

        // First the clients: none may get an answer that the disk no longer stands for, nor one that a machine without power would not give.
        Faults.Requests.IsSilent = true;
        server.CutConnections();
        if (_memory is { } memory) (_memory, _boots) = (memory.CutPower(), _boots + 1);
        Faults.Disk.IsOff = true;
        await server.CrashAsync().ConfigureAwait(false);
        IsDown();
    }

    /// <summary>Creates those topics that are not there yet; completes once they can be used.</summary>
    /// <exception cref="ArgumentException">The broker refuses one; the message says why.</exception>
    internal async Task CreateTopicsAsync(List<NewTopic> topics, CancellationToken cancellationToken)
    {
        var metadata = (_server ?? throw new InvalidOperationException("The broker is down.")).Member.Metadata;
        var before = metadata.Image;
        ImmutableArray<NewTopic> missing = [.. topics.Where(t => !before.TryGetTopic(t.Name, out _)).Select(t => t with { Id = metadata.NewTopicId() })];
        if (missing.IsEmpty) return;
        var results = await metadata.DecideAsync(machine => machine.DecideCreateTopics(missing, validateOnly: false), cancellationToken).ConfigureAwait(false);
        if (results.FirstOrDefault(static r => r.Error != ErrorCode.None) is { } refused)
            throw new ArgumentException($"Topic '{refused.Name}' cannot be created: {refused.Message ?? refused.Error.DefaultMessage()}", nameof(topics));
        await metadata.LedAsync(before, missing.Select(static t => t.Name), LeadersPatience).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;

        // A test that is over does not wait for a slow disk.
        Faults.Heal();
        await StopAsync().ConfigureAwait(false);
        _port?.Dispose();
        _memory = null;
    }

    /// <summary>Nobody listens at the addresses of the seeds: brokers reach each other through <see cref="MemoryPeers"/>.</summary>
    private void Join(ClusterPlace place, string? dataDirectory)
    {
        var replicas = Math.Min(place.Nodes, ReplicasMax).ToString(CultureInfo.InvariantCulture);
        _options.Node.Id = place.NodeId;
        if (dataDirectory is not null) _options.Node.DataDir = Path.Combine(dataDirectory, $"node-{place.NodeId}");
        _options.TopicDefaults.TryAdd(BrokerConfigs.DefaultReplicationFactor, replicas);
        _options.Groups.TryAdd(BrokerConfigs.OffsetsTopicReplicationFactor, replicas);
        _options.Groups.TryAdd(BrokerConfigs.GroupInitialRebalanceDelayMs, "0");
        _options.Transactions.TryAdd(BrokerConfigs.TransactionStateLogReplicationFactor, replicas);
        if (place.Nodes == 1) return;
        (_options.Cluster.Heartbeat, _options.Cluster.ElectionTimeout) = (Heartbeat, ElectionTimeout);
        _options.Cluster.PreferredLeaderDelay = TimeSpan.Zero;
        _options.Cluster.Listener.Port = place.NodeId;
        _options.Cluster.Seeds = [.. Enumerable.Range(1, place.Nodes).Select(static id => new SeedOptions { Id = id, Address = $"127.0.0.1:{id}" })];
    }

    private void IsDown()
    {
        _server = null;
        _port = new HeldPort(_options.Listeners[0].Port);
    }

    private static ListenerOptions ListenerOf(ListenerTlsOptions? tls)
    {
        var listener = new ListenerOptions { Address = "127.0.0.1", Port = 0 };
        if (tls is not null) (listener.Security, listener.Tls) = (ListenerSecurity.Tls, tls);
        return listener;
    }

    private BrokerDependencies Dependencies() => new()
    {
        LoggerFactory = _loggers,
        Calendar = Time,
        OpenDisk = location => new FaultyDisk((IDisk?)_memory ?? new PosixDisk(location), Faults.Disk),
        RequestFaults = Faults.Requests,
        BootId = _memory is null ? null : string.Create(CultureInfo.InvariantCulture, $"boot-{_boots}"),
        DiskThreads = _memory is null ? null : DiskThreads,
        OpenPeerNetwork = _place is { } place ? self => place.Network.Open(self) : null,
        Sessions = _place is null ? null : _sessions,
    };
}
