using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Simulation;

namespace RaftLog.ClusterSimulator.Tests.Harness;

/// <summary>
/// A simulated cluster whose brokers a test starts, kills and replaces one at a time. It ends with the simulation.
/// </summary>
internal sealed class ScenarioCluster
{
    private static readonly SessionOptions LongSessions = new()
    {
        Timeout = TimeSpan.FromMinutes(10),
        DuplicateRegistrationTimeout = TimeSpan.FromSeconds(3),
    };

    private readonly SimulatedCluster _cluster;
    private long _lastProducerId;

    /// <summary>Starts no broker.</summary>
    /// <param name="seeds">The number of seed brokers; 0 for a standalone broker.</param>
    /// <param name="hasLongTimeouts">Delays elections, and keeps a broker unfenced when it misses heartbeats.</param>
    /// <param name="source">The cluster to name <c>primary</c> in <c>mirrorSources</c>.</param>
    internal ScenarioCluster(int seeds, bool hasLongTimeouts = false, ScenarioCluster? source = null)
    {
        _cluster = new SimulatedCluster(CurrentWorld, seeds, Configure)
        {
            Sessions = hasLongTimeouts ? LongSessions : null,
            Log = Log.CreateLogger("broker"),
            OpenSourceNetwork = source is null ? null : process => new SourceNetwork(source._cluster, process),
        };

        void Configure(BrokerOptions options)
        {
            (options.Cluster.Id, options.Cluster.PreferredLeaderDelay) = (ClusterId, TimeSpan.Zero);
            options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "10"; // saves CPU time
            if (source is not null)
                options.MirrorSources.Add(new() { Name = "primary", BootstrapServers = "broker-1:9092" });
            if (hasLongTimeouts)
                options.Cluster.ElectionTimeout = TimeSpan.FromSeconds(3);
        }
    }

    internal MemoryPeers Network => _cluster.Peers;

    internal AdminClient Operator => field ??= new(new KafkaClient(_cluster, "operator"));

    internal RecordedLog Log { get; } = new();

    /// <inheritdoc cref="SimulatedCluster.FormatLevels"/>
    internal (int Min, int Max) FormatLevels
    {
        get => _cluster.FormatLevels;
        set => _cluster.FormatLevels = value;
    }

    /// <summary>The configured <c>cluster.id</c>; null for a random id.</summary>
    internal string? ClusterId { get; init; }

    /// <summary>The brokers that are ready, ordered by id.</summary>
    internal IEnumerable<ScenarioBroker> Brokers =>
        _cluster.Machines.Where(static machine => machine.IsReady).Select(machine => this[machine.Id]);

    internal ScenarioBroker this[int id] => new(_cluster, _cluster[id]);

    internal static async Task<ScenarioCluster> FormedAsync(int seeds, bool hasLongTimeouts = false)
    {
        var cluster = new ScenarioCluster(seeds, hasLongTimeouts);
        await cluster.StartAllAsync([.. Enumerable.Range(1, seeds)]);
        return cluster;
    }

    internal MetadataImage Image(int id) => this[id].Member.Metadata.Image;

    internal Machine MachineOf(int id) => _cluster[id];

    /// <summary>The end of a broker process replaces the disk with a snapshot that has no injected faults.</summary>
    internal SimulatedDisk DiskOf(int id) => _cluster[id].Disk;

    internal void Wipe(int id) => _cluster[id].ReplaceDisk();

    internal void Mount(int id, SimulatedDisk disk) => _cluster[id].ReplaceDisk(disk);

    /// <summary>Starts a client that finds leaders and coordinators, and retries.</summary>
    internal KafkaClient NewClient(string name) => new(_cluster, name);

    /// <summary>Delays the messages between a broker and some others.</summary>
    internal void CutOff(int id, int[] others, TimeSpan duration)
    {
        foreach (var other in others)
        {
            _cluster.Network.Stall(id, other, duration);
            _cluster.Network.Stall(other, id, duration);
        }
    }

    internal long NewProducerId() => ++_lastProducerId;

    /// <summary>Allows the brokers to log this type of exception as an error, which otherwise fails the test.</summary>
    internal void ExpectLogged<TException>()
        where TException : Exception => _cluster.ExpectedExceptions.Add(typeof(TException));

    internal Task StartAllAsync(params int[] ids) => Task.WhenAll(ids.Select(id => StartAsync(id))).WithTimeoutAsync();

    internal Task<ScenarioBroker> StartAsync(int id, Action<BrokerOptions>? alter = null) =>
        StartAsync(_cluster[id], alter, CancellationToken.None);

    /// <summary>Starts a broker whose startup is not expected to complete.</summary>
    internal Task<ScenarioBroker> StartAsync(int id, CancellationTokenSource giveUp) =>
        StartAsync(_cluster[id], alter: null, giveUp.Token);

    /// <summary>Starts a second broker with a running broker's id and an empty disk.</summary>
    internal Task StartImpostorAsync(int id) =>
        StartAsync(new Machine(_cluster, id) { IsImpostor = true }, alter: null, CancellationToken.None);

    /// <inheritdoc cref="Machine.Kill"/>
    internal void Kill(params int[] ids)
    {
        foreach (var id in ids)
            _cluster[id].Kill();
    }

    internal Task StopAsync(int id) => _cluster[id].StopAsync();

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
        var deadline = CurrentWorld.Now + WaitTimeout;
        while (true)
        {
            try
            {
                return await this[await ControllerAsync()]
                    .Member.Metadata.DecideAsync(decide, TestContext.Current.CancellationToken);
            }
            catch (MetadataUnavailableException) when (CurrentWorld.Now < deadline)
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
        var topic = new NewTopic
        {
            Name = name,
            Id = SeededRandom.NewTopicId(),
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

    private async Task<ScenarioBroker> StartAsync(
        Machine machine,
        Action<BrokerOptions>? alter,
        CancellationToken giveUp
    )
    {
        var process = machine.Start(alter, giveUp);
        try
        {
            await process.Started;
            return new(_cluster, machine);
        }
        catch when (machine.Process == process)
        {
            machine.Kill();
            throw;
        }
    }
}
