using RaftLog.PeerProtocol;
using RaftLog.Replication;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Node;

/// <summary>The part of <c>BrokerDependencies</c> that a node uses. That type documents each value.</summary>
internal sealed record NodeDependencies(
    TimeProvider? Calendar,
    Func<PeerIdentity, IPeerNetwork>? OpenPeerNetwork,
    SessionOptions? Sessions,
    int FormatLevelMin,
    int FormatLevelMax,
    string? BootId,
    bool OwnsProcess,
    Func<IDiskThreads>? StartDiskThreads,
    RandomSource Random,
    Func<ReplicationOptions, ReplicationOptions> TuneReplication,
    bool PoisonsPayloads,
    Func<string, IDisk>? OpenDisk,
    bool IsDiskAVolume,
    IObjectStore? ObjectStore,
    Func<RemoteStorageOptions, RemoteStorageOptions> TuneTiering
);
