using System.Collections.Concurrent;
using System.Diagnostics;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Disks;
using RaftLog.Testing;

namespace RaftLog.TestKit.Brokers;

/// <summary>
/// The brokers of <c>RaftLog.Testing</c>, for tests that start, replace and reconfigure them one at a time. Unlike
/// <see cref="TestCluster"/>, it keeps the product's defaults, and a broker gets new ports at each start.
/// </summary>
internal sealed class BrokerCluster : IAsyncDisposable
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<int, MemoryDisk> _disks = [];
    private readonly ConcurrentDictionary<int, HostedBroker> _brokers = [];
    private readonly int _seeds;

    internal BrokerCluster(int seeds) => _seeds = seeds;

    internal MemoryPeers Network { get; } = new();

    internal RecordedLog Log { get; } = new();

    /// <summary>Supplies a broker's disk, or null for the default in-memory disk.</summary>
    internal Func<int, IDisk?> OwnDisk { get; init; } = static _ => null;

    /// <summary>
    /// Uses long timeouts, so that a busy machine causes no failover or fencing in tests that expect none.
    /// </summary>
    internal bool IsSteady { get; init; }

    internal IEnumerable<BrokerServer> Brokers =>
        _brokers.OrderBy(b => b.Key).Select(b => b.Value.Server).OfType<BrokerServer>();

    internal BrokerServer this[int id] =>
        _brokers[id].Server ?? throw new InvalidOperationException($"Broker {id} is down.");

    internal MetadataImage Image(int id) => this[id].Member.Metadata.Image;

    /// <param name="seeds">The number of seed brokers.</param>
    /// <param name="isSteady">See <see cref="IsSteady"/>.</param>
    internal static async Task<BrokerCluster> FormedAsync(int seeds, bool isSteady = false)
    {
        var cluster = new BrokerCluster(seeds) { IsSteady = isSteady };
        await cluster.StartAllAsync([.. Enumerable.Range(1, seeds)]);
        return cluster;
    }

    internal Task StartAllAsync(params int[] ids) =>
        Task.WhenAll(ids.Select(id => StartAsync(id))).WaitAsync(WaitTimeout);

    internal async Task<BrokerServer> StartAsync(int id, Action<BrokerOptions>? alter = null)
    {
        var broker = Create(id, alter, OwnDisk(id) ?? DiskOf(id));
        await broker.StartAsync(TestContext.Current.CancellationToken);
        _brokers[id] = broker;
        return this[id];
    }

    /// <summary>Simulates kill -9: notifies no peers, and writes no clean shutdown marker.</summary>
    internal Task KillAsync(int id) => RemoveAsync(id, static broker => broker.CrashAsync());

    internal Task StopAsync(int id) => RemoveAsync(id, static broker => broker.StopAsync(TimeSpan.FromSeconds(4)));

    internal MemoryDisk DiskOf(int id) => _disks.GetOrAdd(id, static _ => new MemoryDisk());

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
            Id = RandomSource.System.NewTopicId(),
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

    private async Task RemoveAsync(int id, Func<HostedBroker, Task> end)
    {
        if (!_brokers.TryRemove(id, out var broker))
            return;
        await end(broker);
        await broker.DisposeAsync();
    }

    private HostedBroker Create(int id, Action<BrokerOptions>? alter, IDisk disk) =>
        new(
            new EmbeddedBrokerOptions
            {
                LoggerFactory = Log,
                SessionTimeout = TimeSpan.FromSeconds(IsSteady ? 60 : 1.5),
                Alter = options =>
                {
                    options.Node.DataDir = $"/data/node-{id}";
                    options.SchemaRegistry.Port = null;
                    if (IsSteady)
                        options.Cluster.ElectionTimeout = TimeSpan.FromSeconds(3);
                    alter?.Invoke(options);
                },
            },
            new ClusterNodeSettings(id, _seeds, self => Network.Open(self, TimeProvider.System)) { Disk = disk }
        );
}

/// <summary>The system time provider with a skewed wall clock.</summary>
internal sealed class ShiftedTime(TimeSpan ahead) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + ahead;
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
