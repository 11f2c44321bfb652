using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Configs;
using RaftLog.Server.Cluster;
using RaftLog.Server.Hosting.Control;
using RaftLog.Server.Requests;
using RaftLog.Storage.Disks;
using RaftLog.PeerProtocol;

namespace RaftLog.Server;

/// <summary>What a broker takes from its host.</summary>
public sealed class BrokerDependencies
{
    /// <summary>Where logs go; nowhere when null.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>The clock; the system's when null.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>
    /// The clock by which data grow old: retention, the members and offsets of consumer groups, the timestamps of records. <see cref="Time"/> when
    /// null. It may be ahead and jump forwards, while requests, connections and elections go on by <see cref="Time"/>.
    /// </summary>
    internal TimeProvider? Calendar { get; init; }

    /// <summary>Opens the way to other brokers; TCP when null. Not asked for a broker that is alone.</summary>
    internal Func<PeerIdentity, IPeerNetwork>? OpenPeerNetwork { get; init; }

    /// <summary>Times of brokers' sessions with the controller; the defaults when null.</summary>
    internal SessionOptions? Sessions { get; init; }

    /// <summary>The newest format level that the broker says it can run: a later release's, for tests of upgrades.</summary>
    internal int FormatLevelMax { get; init; } = ClusterFeatures.FormatLevelMax;

    /// <summary>What goes wrong with clients' requests on purpose; nothing when null.</summary>
    internal IRequestFaults? RequestFaults { get; init; }

    /// <summary>Tells one boot of the machine from the next, for a disk that loses power by itself; the machine's when null.</summary>
    internal string? BootId { get; init; }

    /// <summary>True when the process runs nothing but this broker, which may then start garbage collections to return memory.</summary>
    public bool OwnsProcess { get; init; }

    /// <summary>The number of brokers that share the limits of this process.</summary>
    internal int BrokersInProcess { get; init; } = 1;

    /// <summary>Threads that write to the disk, and as many that read from it; chosen by the processors when null.</summary>
    internal int? DiskThreads { get; init; }

    /// <summary>
    /// Opens the disk below an absolute folder; real files when null. Not asked for a broker that keeps everything in memory.
    /// </summary>
    public Func<string, IDisk>? OpenDisk { get; init; }
}
