using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Configs;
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

/// <summary>Several real brokers in one process, on disks in memory, over a network that can be cut.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, MemoryDisk> _disks = [];
    private readonly ConcurrentDictionary<int, BrokerServer> _brokers = [];
    private readonly List<int> _seeds;

    internal TestCluster(int seeds) => _seeds = [.. Enumerable.Range(1, seeds)];

    internal MemoryPeers Network { get; } = new();

    internal RecordedLog Log { get; } = new();

    /// <summary>What brokers started from now on can run: another release's.</summary>
    internal int FormatLevelMax { get; set; } = ClusterFeatures.FormatLevelMax;

    /// <summary>How far each broker's wall clock is ahead.</summary>
    internal Func<int, TimeSpan> ClockAhead { get; init; } = static _ => TimeSpan.Zero;

    /// <summary>A broker's disk, where it is not to be one in memory.</summary>
    internal Func<int, IDisk?> OwnDisk { get; init; } = static _ => null;

    /// <summary>
    /// True for tests that need no failover and no fence, and must not get one because the machine is busy.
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

    /// <param name="seeds">How many brokers form it.</param>
    /// <param name="formatLevelMax">What they can run: an earlier release's.</param>
    /// <param name="isSteady">See <see cref="IsSteady"/>.</param>
    internal static async Task<TestCluster> FormedAsync(
        int seeds,
        int formatLevelMax = ClusterFeatures.FormatLevelMax,
        bool isSteady = false
    )
    {
        var cluster = new TestCluster(seeds) { FormatLevelMax = formatLevelMax, IsSteady = isSteady };
        await cluster.StartAllAsync([.. Enumerable.Range(1, seeds)]);
        return cluster;
    }

    internal Task StartAllAsync(params int[] ids) =>
        Task.WhenAll(ids.Select(id => StartAsync(id))).WaitAsync(WaitTimeout);

    internal Task<BrokerServer> StartAsync(int id, Action<BrokerOptions>? alter = null) =>
        StartAsync(id, alter, giveUp: null);

    /// <summary>Starts a broker that is not expected to get far.</summary>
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
                Heartbeat = TimeSpan.FromMilliseconds(50),
                ElectionTimeout = TimeSpan.FromMilliseconds(IsSteady ? 3000 : 300),
                PreferredLeaderDelay = TimeSpan.Zero,
                Listener = { Port = 19000 + id },
                Seeds = [.. _seeds.Select(s => new SeedOptions { Id = s, Address = $"127.0.0.1:{19000 + s}" })],
            },
            Listeners = [new ListenerOptions { Port = 0 }],
            Admin = { Port = 0 },
        };

    /// <summary>Starts another process with a live broker's number and an empty disk.</summary>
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

    /// <summary>Ends a broker as a kill would: nobody is told, no mark is left.</summary>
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

    /// <summary>An empty disk in place of the one it had.</summary>
    internal void Wipe(int id) => _disks.Remove(id);

    internal void Wipe(int id, MemoryDisk with) => _disks[id] = with;

    internal MemoryDisk DiskOf(int id) => _disks[id];

    /// <summary>The broker that leads the metadata, once there is one that the others know too.</summary>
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
    /// Has the controller decide, and its successor if it loses its place meanwhile: the first decision may count all
    /// the same.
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
                // Its successor is asked.
            }
        }
    }

    /// <summary>
    /// Creates a topic of one partition on these brokers, and waits until every broker knows who leads it.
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

    /// <summary>Waits until every broker knows a topic, and something holds there for each of its partitions.</summary>
    internal Task EverywhereAsync(string name, Func<PartitionImage, bool> holds) =>
        EventuallyAsync(
            () =>
                Brokers.All(broker =>
                    broker.Member.Metadata.Image.TryGetTopic(name, out var topic) && topic.Partitions.All(holds)
                ),
            $"every broker knows {name} as it should be"
        );

    /// <summary>
    /// Waits until something holds; looks, because what is waited for happens on other threads that say nothing.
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

/// <summary>The machine's time, with a wall clock that is wrong.</summary>
internal sealed class ShiftedTime(TimeSpan ahead) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + ahead;
}

/// <summary>Keeps what brokers log, and never fails a test by itself.</summary>
internal sealed class RecordedLog : ILoggerFactory
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _lines = new();

    internal IEnumerable<string> Lines => _lines.Select(l => l.Text);

    internal bool HasMessage(string text) => Lines.Any(l => l.Contains(text, StringComparison.Ordinal));

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider)
    {
        // Everything goes here.
    }

    public void Dispose()
    {
        // Nothing is held.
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

/// <summary>Shorter ways to ask.</summary>
internal static class ClusterMetadataExtensions
{
    internal static Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        this ClusterMetadata metadata,
        IReadOnlyCollection<string> names,
        CancellationToken cancellationToken
    ) => metadata.AutoCreateAsync(names, "a test", created: null, cancellationToken);
}
