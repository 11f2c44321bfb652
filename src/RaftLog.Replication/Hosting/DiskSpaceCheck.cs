using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Hosting;

/// <summary>Measures this broker's free disk space, reports it to the cluster, and retries stalled writes.</summary>
internal sealed class DiskSpaceCheck(
    ReplicaRegistry registry,
    ReplicaStorage storage,
    DiskAdmission admission,
    ClusterSpace cluster,
    ReplicationOptions options,
    ILogger logger
)
{
    private volatile StrongBox<DiskSpace>? _space;
    private int _wasFull;

    /// <summary>The result of the last check; null if it has never succeeded. Thread-safe.</summary>
    internal DiskSpace? Space => _space?.Value;

    /// <summary>True if tiered partitions should evict every uploaded segment.</summary>
    internal bool WantsEviction => Space?.FreePercent < FreeSpaceRule.EvictionPercent;

    /// <summary>Blocks.</summary>
    internal void Run(bool retriesWrites)
    {
        DiskSpace space;
        try
        {
            space = storage.Directory.Disk.GetSpace();
        }
        catch (DiskException)
        {
            // Writes report disk faults. Unknown free space is no reason to reject writes.
            return;
        }

        // Refill the disk reserve before produces resume, but leave some free space for consumer offset commits.
        var rule = FreeSpaceRule.For(options.FreeDiskBytesMin, space.Total);
        space = space with { Free = space.Free - storage.Directory.Reserve.Refill(space.Free - rule.CriticalBytes) };
        admission.Measured(space, rule);
        _space = new(space);
        Report();

        // Retry even while the disk is full: a trim commits only after the records before it are written.
        if (retriesWrites && space.Free >= rule.ExhaustedBytes)
            RetryWrites();
    }

    /// <summary>Updates this broker's entry in the cluster's view, and returns it. Thread-safe.</summary>
    internal SpaceReport Report()
    {
        var report = new SpaceReport(admission.Level, options.InFlightBytesMax);
        var isFull = report.Level == SpaceLevel.Full ? 1 : 0;
        if (Interlocked.Exchange(ref _wasFull, isFull) != isFull)
        {
            var free = Math.Clamp(admission.FreeBytes, 0, Space?.Free ?? 0);
            if (admission.LacksInodes && Space?.Inodes is var (freeInodes, totalInodes))
                Log.InodesExhausted(logger, freeInodes, totalInodes);
            else if (report.Level == SpaceLevel.Full)
                Log.DiskReserveReached(logger, free, admission.MinimumBytes);
            else
                Log.DiskReserveRestored(logger, free);
        }

        cluster.Record(storage.Directory.NodeId, report);
        return report;
    }

    internal void RetryWrites()
    {
        storage.Journal.RetryIfStalled();
        foreach (var replica in registry.All)
            replica.Backlog.Retry();
    }
}
