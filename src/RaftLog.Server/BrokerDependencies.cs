using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.PeerProtocol;
using RaftLog.Replication;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Hosting;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Observability;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Objects;

namespace RaftLog.Server;

/// <summary>The dependencies that a host supplies to a broker.</summary>
public sealed class BrokerDependencies
{
    /// <summary>The logger factory. Null disables logging.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>The clock. Null selects the system clock.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>
    /// The clock for retention, expiry of consumer group members and offsets, and record timestamps. Null selects
    /// <see cref="Time"/>. It may run ahead and jump forward; requests, connections and elections keep using
    /// <see cref="Time"/>.
    /// </summary>
    internal TimeProvider? Calendar { get; init; }

    /// <summary>Creates the inter-broker network. Null selects TCP. Not called for a standalone broker.</summary>
    internal Func<PeerIdentity, IPeerNetwork>? OpenPeerNetwork { get; init; }

    /// <summary>Timing of broker sessions with the controller. Null selects the defaults.</summary>
    internal SessionOptions? Sessions { get; init; }

    /// <summary>The lowest format level at which the broker serves clients.</summary>
    internal int FormatLevelMin { get; init; } = ClusterFeatures.FormatLevelMin;

    /// <summary>
    /// The highest format level that the broker advertises. Upgrade tests set it to simulate a later release.
    /// </summary>
    internal int FormatLevelMax { get; init; } = ClusterFeatures.FormatLevelMax;

    /// <summary>Faults to inject into client requests, or null for none.</summary>
    internal IRequestFaults? RequestFaults { get; init; }

    /// <summary>
    /// Overrides the machine's boot id, for a simulated disk that loses power. Null uses the real boot id.
    /// </summary>
    internal string? BootId { get; init; }

    /// <summary>
    /// True when the process runs nothing but this broker. The broker may then trigger garbage collections to return
    /// memory to the operating system.
    /// </summary>
    public bool OwnsProcess { get; init; }

    /// <summary>The number of brokers that share the limits of this process.</summary>
    internal int BrokersInProcess { get; init; } = 1;

    /// <summary>Adjusts the limits that were derived from the machine.</summary>
    internal Func<ResourceLimits, ResourceLimits> TuneLimits { get; init; } = static limits => limits;

    internal Func<ReplicationOptions, ReplicationOptions> TuneReplication { get; init; } = static options => options;

    internal RequestTuning TuneRequests { get; init; } = new();

    /// <summary>True to overwrite each released record buffer, which exposes a use after release.</summary>
    internal bool PoisonsPayloads { get; init; }

    /// <summary>Supplies the threads that wait for the disk. Null starts real threads.</summary>
    internal Func<IDiskThreads>? StartDiskThreads { get; init; }

    internal RandomSource Random { get; init; } = RandomSource.System;

    /// <summary>Creates the listeners for clients and the admin API. Null selects sockets.</summary>
    internal Func<BrokerMetrics, IBrokerHealth, ILoggerFactory, IUnboundEndpoints>? OpenEndpoints { get; init; }

    /// <summary>
    /// Opens the disk rooted at an absolute path. Null selects the real filesystem. Not called for an in-memory broker.
    /// </summary>
    public Func<string, IDisk>? OpenDisk { get; init; }

    /// <summary>True to give the disk of <see cref="OpenDisk"/> the reserve and the limits of a real volume.</summary>
    internal bool IsDiskAVolume { get; init; }

    /// <summary>Replaces the store that <c>tiering.url</c> names. Null opens that store.</summary>
    internal IObjectStore? ObjectStore { get; init; }

    internal Func<RemoteStorageOptions, RemoteStorageOptions> TuneTiering { get; init; } = static options => options;

    internal TimeProvider EffectiveTime => Time ?? TimeProvider.System;

    internal NodeDependencies ForNode() =>
        new(
            Calendar,
            OpenPeerNetwork,
            Sessions,
            FormatLevelMin,
            FormatLevelMax,
            BootId,
            OwnsProcess,
            StartDiskThreads,
            Random,
            TuneReplication,
            PoisonsPayloads,
            OpenDisk,
            IsDiskAVolume: OpenDisk is null || IsDiskAVolume,
            ObjectStore,
            TuneTiering
        );
}
