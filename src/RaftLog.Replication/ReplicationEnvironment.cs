using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// The dependencies of a broker's replication layer. None is static, so several brokers can run in one process.
/// </summary>
public sealed class ReplicationEnvironment
{
    /// <summary>The node's data directory, opened.</summary>
    public required DataDirectory Directory { get; init; }

    /// <summary>The node's state journal, opened.</summary>
    public required StateJournal Journal { get; init; }

    /// <summary>The node's write-ahead log, opened. If null, no WAL from an earlier run may exist.</summary>
    public WriteAheadLog? Wal { get; init; }

    /// <summary>Runs flushes.</summary>
    public required IFlushScheduler Flusher { get; init; }

    /// <summary>Probes the disk each second. If null, only appends reveal a slow disk.</summary>
    public DiskProbe? DiskProbe { get; init; }

    /// <summary>Runs cold reads and deletions.</summary>
    public required IIoScheduler Io { get; init; }

    /// <summary>
    /// Runs the pump rounds that may truncate a log, because they replay its state from the disk. It must not share
    /// threads with <see cref="Io"/>, whose jobs may wait for a pump.
    /// </summary>
    public IIoScheduler Truncations { get; init; } = new InlineIoScheduler();

    /// <summary>The pool of batch buffers.</summary>
    public required PayloadPool Payloads { get; init; }

    /// <summary>The memory limit for the log tail caches.</summary>
    public required TailCacheBudget TailBudget { get; init; }

    /// <summary>Sends messages to peers.</summary>
    public required IPeerTransport Transport { get; init; }

    /// <summary>The source of randomness.</summary>
    public required IRandom Random { get; init; }

    /// <summary>The clocks, wall and monotonic.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>The clock for record retention and producer expiration; <see cref="Time"/> if null.</summary>
    public TimeProvider? Calendar { get; init; }

    /// <summary>The logger factory.</summary>
    public required ILoggerFactory Loggers { get; init; }

    /// <summary>
    /// The checkpoint file of durable log positions. It is rewritten every
    /// <see cref="ReplicationOptions.CheckpointInterval"/>, and updated before entries that it covers are dropped. If
    /// null, no checkpoint file from an earlier run may exist.
    /// </summary>
    public RecoveryCheckpoint? Checkpoint { get; init; }

    /// <summary>Receives events for metrics; may be null.</summary>
    public IReplicationObserver? Observer { get; init; }

    /// <summary>Tiered storage; null on a broker without an object store.</summary>
    public RemoteStorage? Remote { get; init; }

    /// <summary>The limits and timeouts.</summary>
    public ReplicationOptions Options { get; init; } = new();

    internal ReplicaStorage CreateStorage() =>
        new(
            Directory,
            Journal,
            new LogServices(Flusher, Payloads, TailBudget, Checkpoint, Directory.Folders)
            {
                FreeDiskBytesMin = Options.FreeDiskBytesMin,
                CompactedSegmentBytesMax = FindVolumeBytes() is { } bytes
                    ? FreeSpaceRule.CompactedSegmentBytesMax(bytes)
                    : null,
                Reserve = Directory.Reserve,
                Wal = Wal,
            }
        );

    internal ReplicationServices CreateServices(IReplicaReopener reopener, ILogger logger)
    {
        var disk = new DiskMonitor(Options, DiskProbe);
        return new(Options)
        {
            Directory = Directory,
            Journal = Journal,
            Transport = Transport,
            Io = Io,
            Truncations = Truncations,
            Random = Random,
            Time = Time,
            Calendar = Calendar ?? Time,
            Payloads = Payloads,
            Logger = logger,
            Observer = Observer,
            Reopener = reopener,
            Liveness = new(Transport, Options, Random),
            Disk = disk,
            Admission = new(Directory.Reserve, Options.UnwrittenBytesTotalMax),
            Space = new(),
            Leadership = new(Options.HandoversMax, disk),
        };
    }

    private long? FindVolumeBytes()
    {
        try
        {
            return Directory.Disk.GetSpace() is { IsKnown: true } space ? space.Total : null;
        }
        catch (DiskException)
        {
            return null;
        }
    }
}
