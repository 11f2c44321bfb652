using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Disks;

namespace RaftLog.TestKit.Brokers;

/// <summary>Several real brokers in one process, with in-memory disks and a network that can be partitioned.</summary>
internal sealed class BrokerCluster : IAsyncDisposable
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, MemoryDisk> _disks = [];
    private readonly ConcurrentDictionary<int, BrokerServer> _brokers = [];
    private readonly List<int> _seeds;

    internal BrokerCluster(int seeds) => _seeds = [.. Enumerable.Range(1, seeds)];

    internal MemoryPeers Network { get; } = new();

    internal RecordedLog Log { get; } = new();

    /// <summary>The highest format level supported by brokers started from now on. Simulates another release.</summary>
    internal int FormatLevelMax { get; set; } = ClusterFeatures.FormatLevelMax;

    /// <summary>The configured <c>cluster.id</c>; null for a random id.</summary>
    internal string? ClusterId { get; init; }

    /// <summary>The skew of each broker's wall clock.</summary>
    internal Func<int, TimeSpan> ClockAhead { get; init; } = static _ => TimeSpan.Zero;

    /// <summary>Supplies a broker's disk, or null for the default in-memory disk.</summary>
    internal Func<int, IDisk?> OwnDisk { get; init; } = static _ => null;

    /// <summary>
    /// Uses long timeouts, so that a busy machine causes no failover or fencing in tests that expect none.
    /// </summary>
    internal bool IsSteady { get; init; }

    private SessionOptions Sessions =>
        new()
        {
            Timeout = TimeSpan.FromSeconds(IsSteady ? 60 : 1.5),
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            DuplicateRegistrationTimeout = TimeSpan.FromSeconds(3),
        };

    internal IEnumerable<BrokerServer> Brokers => _brokers.OrderBy(b => b.Key).Select(b => b.Value);

    internal BrokerServer this[int id] => _brokers[id];

    internal MetadataImage Image(int id) => _brokers[id].Member.Metadata.Image;

    /// <param name="seeds">The number of seed brokers.</param>
    /// <param name="formatLevelMax">Their highest supported format level, to simulate an earlier release.</param>
    /// <param name="isSteady">See <see cref="IsSteady"/>.</param>
    internal static async Task<BrokerCluster> FormedAsync(
        int seeds,
        int formatLevelMax = ClusterFeatures.FormatLevelMax,
        bool isSteady = false
    )
    {
        var cluster = new BrokerCluster(seeds) { FormatLevelMax = formatLevelMax, IsSteady = isSteady };
        await cluster.StartAllAsync([.. Enumerable.Range(1, seeds)]);
        return cluster;
    }

    internal Task StartAllAsync(params int[] ids) =>
        Task.WhenAll(ids.Select(id => StartAsync(id))).WaitAsync(WaitTimeout);

    internal Task<BrokerServer> StartAsync(int id, Action<BrokerOptions>? alter = null) =>
        StartAsync(id, alter, giveUp: null);

    /// <summary>Starts a broker whose startup is not expected to complete.</summary>
    internal Task<BrokerServer> StartAsync(int id, CancellationTokenSource giveUp) =>
        StartAsync(id, alter: null, giveUp);

    private async Task<BrokerServer> StartAsync(int id, Action<BrokerOptions>? alter, CancellationTokenSource? giveUp)
    {
        var options = OptionsOf(id);
        alter?.Invoke(options);
        var broker = await BrokerServer.StartAsync(
            options,
            DependenciesOf(id),
            giveUp?.Token ?? TestContext.Current.CancellationToken
        );
        _brokers[id] = broker;
        return broker;
    }

    private BrokerOptions OptionsOf(int id) =>
        new()
        {
            Node = { Id = id, DataDir = $"/data/node-{id}" },
            Cluster =
            {
                Id = ClusterId,
                Heartbeat = TimeSpan.FromMilliseconds(50),
                ElectionTimeout = TimeSpan.FromMilliseconds(IsSteady ? 3000 : 300),
                PreferredLeaderDelay = TimeSpan.Zero,
                Listener = { Port = 19000 + id },
                Seeds = [.. _seeds.Select(s => new SeedOptions { Id = s, Address = $"127.0.0.1:{19000 + s}" })],
            },
            Listeners = [new ListenerOptions { Port = 0 }],
            Admin = { Port = 0 },
        };

    /// <summary>Starts a second broker with a running broker's id and an empty disk.</summary>
    internal async Task StartImpostorAsync(int id)
    {
        var options = OptionsOf(id);
        var dependencies = DependenciesOf(id);
        await using var broker = await BrokerServer.StartAsync(
            options,
            new BrokerDependencies
            {
                LoggerFactory = dependencies.LoggerFactory,
                OpenDisk = static _ => new MemoryDisk(),
                OpenPeerNetwork = self => Network.Open(self, isImpostor: true),
                Sessions = dependencies.Sessions,
            }
        );
    }

    /// <summary>Simulates kill -9: notifies no peers, and writes no clean shutdown marker.</summary>
    internal async Task KillAsync(int id)
    {
        if (_brokers.TryRemove(id, out var broker))
            await broker.CrashAsync();
    }

    internal async Task StopAsync(int id)
    {
        if (_brokers.TryRemove(id, out var broker))
            await broker.StopAsync(TimeSpan.FromSeconds(4));
    }

    /// <summary>Replaces a broker's disk with an empty one.</summary>
    internal void Wipe(int id) => _disks.Remove(id);

    internal void Wipe(int id, MemoryDisk with) => _disks[id] = with;

    internal MemoryDisk DiskOf(int id) => _disks[id];

    /// <summary>Waits until all brokers agree on the controller, and returns its id.</summary>
    internal async Task<int> ControllerAsync()
    {
        var controller = -1;
        await EventuallyAsync(() =>
        {
            var leaders = Brokers.Where(b => b.Member.Metadata.IsController).ToList();
            controller = leaders.Count == 1 ? leaders[0].Member.Metadata.SelfId.Value : -1;
            return controller >= 0 && Brokers.All(b => b.Member.Metadata.Controller.Value == controller);
        });
        return controller;
    }

    /// <summary>
    /// Runs a decision on the controller, and retries after a controller failover. The first attempt may still have
    /// been committed.
    /// </summary>
    internal async Task<T> DecideAsync<T>(Func<MetadataMachine, Decision<T>> decide)
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                return await this[await ControllerAsync()]
                    .Member.Metadata.DecideAsync(decide, TestContext.Current.CancellationToken);
            }
            catch (MetadataUnavailableException) when (clock.Elapsed < WaitTimeout)
            {
                // Retry on the next controller.
            }
        }
    }

    /// <summary>
    /// Creates a single-partition topic on these brokers, and waits until every broker knows its leader.
    /// </summary>
    internal async Task CreateAsync(string name, params int[] brokers)
    {
        var topic = new Coordination.Metadata.NewTopic
        {
            Name = name,
            Id = ControllerRpcHandler.NewTopicId(),
            Assignments = [new(0, [.. brokers])],
        };
        var created = (await DecideAsync(machine => machine.DecideCreateTopics([topic], validateOnly: false)))[0];
        Assert.True(created.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists, created.Message);
        await EverywhereAsync(name, static partition => !partition.Leader.IsNone);
    }

    /// <summary>
    /// Waits until every broker's metadata has the topic, and all its partitions satisfy a condition.
    /// </summary>
    internal Task EverywhereAsync(string name, Func<PartitionImage, bool> holds) =>
        EventuallyAsync(
            () =>
                Brokers.All(broker =>
                    broker.Member.Metadata.Image.TryGetTopic(name, out var topic) && topic.Partitions.All(holds)
                ),
            $"every broker knows {name} as it should be"
        );

    /// <summary>
    /// Polls until a condition holds, because the threads that change the state send no notification.
    /// </summary>
    internal static Task EventuallyAsync(
        Func<bool> holds,
        [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(holds))] string? claim = null
    ) => EventuallyAsync(() => Task.FromResult(holds()), claim);

    internal static Task EventuallyAsync(
        Func<Task<bool>> holds,
        [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(holds))] string? claim = null
    ) => Waiting.UntilAsync(holds, WaitTimeout, claim);

    public async ValueTask DisposeAsync()
    {
        Network.Heal();
        foreach (var id in _brokers.Keys.ToList())
            await KillAsync(id);
    }

    private BrokerDependencies DependenciesOf(int id) =>
        new()
        {
            LoggerFactory = Log,
            Time = new ShiftedTime(ClockAhead(id)),
            OpenDisk = _ =>
            {
                if (OwnDisk(id) is { } own)
                    return own;
                lock (_disks)
                {
                    if (!_disks.TryGetValue(id, out var disk))
                        _disks.Add(id, disk = new MemoryDisk());
                    return disk;
                }
            },
            OpenPeerNetwork = self => Network.Open(self),
            Sessions = Sessions,
            FormatLevelMax = FormatLevelMax,
        };
}

/// <summary>The system time provider with a skewed wall clock.</summary>
internal sealed class ShiftedTime(TimeSpan ahead) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + ahead;
}

/// <summary>Records the brokers' log lines. Logged errors do not fail a test.</summary>
internal sealed class RecordedLog : ILoggerFactory
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _lines = new();

    internal IEnumerable<string> Lines => _lines.Select(l => l.Text);

    internal bool HasMessage(string text) => Lines.Any(l => l.Contains(text, StringComparison.Ordinal));

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider)
    {
        // Other providers are ignored: this class records all lines.
    }

    public void Dispose()
    {
        // Nothing to dispose.
    }

    private sealed class Logger(RecordedLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                log._lines.Enqueue((logLevel, $"{category}: {formatter(state, exception)} {exception}"));
        }
    }
}

/// <summary>Convenience overloads for tests.</summary>
internal static class ClusterMetadataExtensions
{
    internal static Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        this ClusterMetadata metadata,
        IReadOnlyCollection<string> names,
        CancellationToken cancellationToken
    ) => metadata.AutoCreateAsync(names, "a test", created: null, cancellationToken);
}
