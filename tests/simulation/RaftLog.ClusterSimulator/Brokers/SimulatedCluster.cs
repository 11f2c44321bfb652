using Microsoft.Extensions.Logging;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.Mirroring;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>The machines of one cluster, and the network between them and their clients.</summary>
internal sealed class SimulatedCluster
{
    private readonly SortedDictionary<int, Machine> _machines = [];
    private readonly Action<BrokerOptions>? _configure;
    private int _lastClientHost = 100;

    /// <summary>The seed brokers have the ids from 1 on. The options begin as the product's defaults.</summary>
    internal SimulatedCluster(World world, int seeds, Action<BrokerOptions>? configure = null)
    {
        (World, Seeds, _configure, Network) = (world, seeds, configure, new Network(world));
        Peers = new MemoryPeers(Network);
        for (var id = 1; id <= seeds; id++)
            _machines.Add(id, new Machine(this, id));
    }

    internal World World { get; }

    internal int Seeds { get; }

    /// <summary>Also receives the log lines of all brokers.</summary>
    internal ILogger? Log { get; init; }

    /// <summary>The types of exception that a test provokes, and that a broker may therefore log as errors.</summary>
    internal HashSet<Type> ExpectedExceptions { get; } = [];

    internal Network Network { get; }

    internal MemoryPeers Peers { get; }

    /// <summary>The format levels of the brokers that start from now on. Simulates a later release.</summary>
    internal (int Min, int Max) FormatLevels { get; set; } =
        (ClusterFeatures.FormatLevelMin, ClusterFeatures.FormatLevelMax);

    /// <summary>Null selects the product's timing of broker sessions.</summary>
    internal SessionOptions? Sessions { get; init; }

    /// <summary>Connects a process to the store that <c>tiering.url</c> names.</summary>
    internal Func<SimulatedProcess, IObjectStore>? OpenStore { get; init; }

    internal Func<RemoteStorageOptions, RemoteStorageOptions> TuneTiering { get; init; } = static options => options;

    /// <summary>Connects a process to the cluster that <c>mirrorSources</c> names.</summary>
    internal Func<SimulatedProcess, ISourceNetwork>? OpenSourceNetwork { get; init; }

    /// <summary>The ids of the machines that have left the cluster permanently.</summary>
    internal HashSet<int> Removed { get; } = [];

    internal IReadOnlyList<Machine> Machines => [.. _machines.Values.Where(each => !Removed.Contains(each.Id))];

    /// <summary>Adds the machine if it is new.</summary>
    internal Machine this[int id] =>
        _machines.TryGetValue(id, out var machine) ? machine : _machines[id] = new Machine(this, id);

    internal int NewClientHost() => ++_lastClientHost;

    internal BrokerOptions OptionsOf(int id)
    {
        var options = new BrokerOptions();
        (options.Node.Id, options.Node.DataDir) = (id, $"/data/broker-{id}");
        options.Cluster.Listener.Port = id;
        options.Cluster.Seeds =
        [
            .. Enumerable
                .Range(1, Seeds)
                .Select(static seed => new SeedOptions { Id = seed, Address = $"127.0.0.1:{seed}" }),
        ];
        _configure?.Invoke(options);
        return options;
    }
}
