using RaftLog.ClusterSimulator.Runtime;
using RaftLog.PeerProtocol;
using RaftLog.Server;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>One run of the real <see cref="BrokerServer"/> on a <see cref="Machine"/>.</summary>
internal sealed class BrokerProcess
{
    /// <summary>Fixed, so that a seed does not depend on the machine that simulates it.</summary>
    private static readonly ResourceLimits Limits = new(
        new FileBudget(Limit: 65_536),
        new MemoryBudget(Bytes: null),
        new ThreadCounts(Socket: 2, Flush: 8, Commit: 1, Read: 4, ReplicationConnections: 1)
    );

    private readonly SimulatedCluster _cluster;
    private IPeerNetwork? _network;

    internal BrokerProcess(SimulatedCluster cluster, Machine machine, BrokerOptions options, CancellationToken giveUp)
    {
        var (world, disk) = (cluster.World, machine.Disk);
        (_cluster, Time) = (cluster, new SimulatedProcess(world) { WallClockSkew = machine.WallClockSkew });
        var dependencies = new BrokerDependencies
        {
            LoggerFactory = new BrokerLog(cluster, Time, machine.Id),
            Time = Time,
            Random = new SeededRandomSource(world.Random.Fork()),
            BootId = $"boot-{machine.Boots}",
            FormatLevelMin = cluster.FormatLevels.Min,
            FormatLevelMax = cluster.FormatLevels.Max,
            PoisonsPayloads = true,
            Sessions = cluster.Sessions,
            ObjectStore = machine.OwnStore ?? cluster.OpenStore?.Invoke(Time),
            TuneTiering = cluster.TuneTiering,
            OpenDisk = _ => disk,
            IsDiskAVolume = disk.CapacityBytes is not null,
            StartDiskThreads = () => new SimulatedDiskThreads(Time, machine.NextDiskLatency),
            OpenPeerNetwork = self => OpenNetwork(self, machine.IsImpostor),
            OpenEndpoints = (metrics, health, loggers) =>
                Endpoints = new SimulatedEndpoints(
                    options,
                    Time,
                    AdminEndpoints.CreateHandler(metrics, health),
                    loggers
                )
                {
                    SourceNetwork = cluster.OpenSourceNetwork?.Invoke(Time),
                },
            TuneLimits = static _ => Limits,

            // Some jobs block until a pump has run, so a pump must not wait for the only thread.
            TuneReplication = static o => o with { DrainRoundsMax = int.MaxValue, ClosesInParallel = false },
        };
        Started = Task.Run(() => BrokerServer.StartAsync(options, dependencies, giveUp), CancellationToken.None);
    }

    internal SimulatedProcess Time { get; }

    /// <summary>Completes when the broker is ready. Never completes if the process ends before that.</summary>
    internal Task<BrokerServer> Started { get; }

    /// <summary>Null in the first moments of the start.</summary>
    internal SimulatedEndpoints? Endpoints { get; private set; }

    /// <summary>Ends the process: its timers stop, and its connections close.</summary>
    internal void End()
    {
        Time.HasEnded = true;
        Endpoints?.AbortConnections();
        _ = _network?.DisposeAsync().AsTask();
    }

    /// <summary>A process that has ended may still run queued work items, which must not reach the cluster.</summary>
    private IPeerNetwork OpenNetwork(PeerIdentity self, bool isImpostor) =>
        _network = (Time.HasEnded ? new MemoryPeers() : _cluster.Peers).Open(self, Time, isImpostor);
}
