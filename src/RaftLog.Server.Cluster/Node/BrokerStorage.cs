using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.History;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>A broker's on-disk state and its I/O threads. Opened first and closed last.</summary>
internal sealed class BrokerStorage : IDisposable
{
    private const int AppendsBeforeDefaultWal = 1000;

    private readonly RecoveryCheckpoint _checkpoint;

    private BrokerStorage(
        DataDirectory directory,
        StateJournal journal,
        RecoveryCheckpoint checkpoint,
        IDiskThreads threads,
        ILogger logger
    )
    {
        Generation = DirectoryGeneration.Load(directory);
        Lineage = new LineageFile(directory);
        (Directory, Journal, _checkpoint, Threads) = (directory, journal, checkpoint, threads);
        Probe = new DiskProbe(directory.Disk, threads.ProbeFlusher, failure =>
            NodeLog.DiskProbeFailed(logger, failure.Message)
        );
    }

    internal DataDirectory Directory { get; }

    internal StateJournal Journal { get; }

    internal required WriteAheadLog Wal { get; init; }

    internal DiskBudget Budget { get; private init; }

    /// <summary>The directory's generation, used to detect a rollback.</summary>
    internal DirectoryGeneration Generation { get; }

    internal LineageFile Lineage { get; }

    internal DiskProbe Probe { get; }

    internal IDiskThreads Threads { get; }

    /// <summary>Records each log's durable position while the broker runs.</summary>
    internal RecoveryCheckpoint Checkpoint => _checkpoint;

    internal static string PathOf(NodeOptions node) => node.IsInMemory ? node.DataDir : Path.GetFullPath(node.DataDir);

    /// <exception cref="DataDirectoryException">
    /// The directory is unusable. The message gives the cause and the fix.
    /// </exception>
    /// <exception cref="StateJournalCorruptException">The journal is corrupt. The message gives the fix.</exception>
    internal static BrokerStorage Open(
        BrokerOptions options,
        ResourceLimits limits,
        string version,
        BrokerMetrics metrics,
        TimeProvider time,
        ILogger logger,
        NodeDependencies dependencies
    )
    {
        var location = PathOf(options.Node);
        IDisk disk = options.Node.IsInMemory
            ? new MemoryDisk()
            : OpenCachedDisk(location, options.Storage, limits.Files, metrics, time, dependencies);
        var directory = DataDirectory.Open(
            disk,
            new DataDirectoryOptions
            {
                Location = location,
                NodeId = new NodeId(options.Node.Id),
                ClusterId = options.Cluster.Id,
                BootId = dependencies.BootId ?? MachineBoot.ReadId(time),
                CreatedBy = $"RaftLog {version}",
                NewNodeUuid = dependencies.Random.NewTypeableUuid,
            }
        );
        IDiskThreads? threads = null;
        try
        {
            threads = dependencies.StartDiskThreads?.Invoke()
                ?? new DiskThreads(
                    limits.Threads,
                    options.Storage.FairSyncs && !options.Node.IsInMemory
                        ? new FlushWindow(time, options.Storage.FairSyncDelay, metrics.Storage.FlushDelayed)
                        : null,
                    logger
                );
            var journal = StateJournal.Open(directory, threads.Flusher);
            var checkpoint = RecoveryCheckpoint.Load(disk);

            // A host-supplied disk may be in memory, where a reserve and a WAL would only waste memory.
            var isVolume = !options.Node.IsInMemory && dependencies.IsDiskAVolume;
            var budget = isVolume ? DiskBudget.Of(disk, options.Storage.MinFreeDisk) : DiskBudget.None;
            var wal = new WriteAheadLog(
                directory,
                journal,
                threads.Flusher,
                WalOptionsOf(options.Storage, budget, limits.Threads, dependencies.Random, location, logger)
            );
            metrics.Resources.WatchDiskReserve(() => directory.Reserve.Bytes);
            metrics.Resources.WatchWal(() => wal.UsedBytes);
            return new BrokerStorage(directory, journal, checkpoint, threads, logger) { Budget = budget, Wal = wal };
        }
        catch
        {
            threads?.Dispose();
            directory.Dispose();
            throw;
        }
    }

    private static SegmentHandleCache OpenCachedDisk(
        string location,
        StorageOptions storage,
        FileBudget files,
        BrokerMetrics metrics,
        TimeProvider time,
        NodeDependencies dependencies
    )
    {
        var disk = OpenDisk(location, storage, metrics.Storage, dependencies.OpenDisk);
        var cache = new SegmentHandleCache(new MeasuredDisk(disk, new DiskObserver(metrics), time), files.SegmentFiles);
        metrics.Resources.WatchDescriptors(
            "segments",
            files.SegmentFiles,
            () => cache.OpenCount,
            () => cache.Evictions
        );
        return cache;
    }

    private static WalOptions WalOptionsOf(
        StorageOptions storage,
        DiskBudget budget,
        ThreadCounts threads,
        RandomSource random,
        string location,
        ILogger logger
    ) =>
        new()
        {
            Bytes = storage.WalSize ?? budget.WalBytes,
            AppendsBeforeCreation = storage.WalSize is null ? AppendsBeforeDefaultWal : 0,
            SyncThreads = threads.Flush,
            CommitThreads = threads.Commit,
            NewSalt = () => (uint)random.NextInt64(),
            OnFailure = failure => NodeLog.WalFailed(logger, failure.Message),
            OnCheckpointFailure = failure => NodeLog.WalCheckpointFailed(logger, failure.Message),
            OnInvalidEnd = () => NodeLog.WalEndInvalid(logger, Path.Combine(location, WriteAheadLog.Path)),
            OnQuarantined = path => NodeLog.WalQuarantined(logger, Path.Combine(location, path)),
            OnRecordsOrphaned = (folder, path) =>
                NodeLog.WalRecordsOrphaned(logger, Path.Combine(location, folder), path),
        };

    private static IDisk OpenDisk(
        string location,
        StorageOptions storage,
        StorageMetrics metrics,
        Func<string, IDisk>? openDisk
    )
    {
        try
        {
            return openDisk?.Invoke(location)
                ?? new PosixDisk(location) { AllowsDirectIo = storage.DirectIo, OnDirectWrite = metrics.WroteDirectly };
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Access)
        {
            throw new BrokerStartException(
                $"Data directory {location} cannot be created: {e.Message.TrimEnd('.')}. Set node.dataDir to a directory that the broker's user can write to.",
                e
            );
        }
    }

    /// <summary>
    /// Records that the broker has started, and invalidates the previous clean-shutdown marker. Call after the metadata
    /// and directory checks have passed, and before any partition is opened. Blocks the calling thread.
    /// </summary>
    internal void StartWriting()
    {
        if (Directory.MayHaveLostUnsynced)
            MarkMemoryReplicasSuspect();
        Directory.RecordBoot();
        Directory.PrepareTrash();
        _checkpoint.BeginRun();
        Directory.Reserve.TargetBytes = Budget.ReserveBytes;
        Probe.Enable();
    }

    /// <summary>
    /// Marks replicas that acknowledge records from memory as suspect after the machine went down uncleanly, because
    /// they may have lost acknowledged records. Must run before the new boot is recorded.
    /// </summary>
    private void MarkMemoryReplicasSuspect()
    {
        foreach (var (group, replica) in Journal.ListReplicas())
        {
            if ((replica.Flags & ReplicaFlags.MemoryDurability) != 0)
                Journal.Save(group, replica with { Flags = replica.Flags | ReplicaFlags.Suspect });
        }

        Journal.MakeDurable();
    }

    /// <summary>
    /// Finishes pending flushes and stops the threads. Writes the clean-shutdown marker only if
    /// <paramref name="isDurable"/> is true.
    /// </summary>
    internal void Close(IReadOnlyDictionary<RaftGroupId, LogCheckpoint> logs, bool isDurable)
    {
        Directory.EndPurge();
        Threads.Drain();
        Directory.Reserve.RunWithReserve(() =>
        {
            _checkpoint.Write(logs.Select(l => (l.Key, l.Value)), clean: isDurable);
            if (isDurable)
                Directory.MarkCleanStop();
        });
    }

    public void Dispose()
    {
        Directory.EndPurge();
        Threads.Dispose();
        Probe.Dispose();
        Wal.Dispose();
        Journal.Dispose();
        Directory.Dispose();
    }
}
