using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>Polls the free disk space, and stops and resumes writes accordingly.</summary>
internal sealed class DiskSpaceCheck(
    ReplicaRegistry registry,
    ReplicaStorage storage,
    DiskAdmission admission,
    long freeBytesMin,
    ILogger logger
)
{
    private const int LowPercent = 10;

    private readonly DiskSpaceMonitor _monitor = new(freeBytesMin);
    private volatile StrongBox<DiskSpace>? _space;

    /// <summary>The result of the last check; null before the first. Thread-safe.</summary>
    internal DiskSpace? Space => _space?.Value;

    /// <summary>True if tiered partitions should evict every uploaded segment.</summary>
    internal bool IsLow => Space is { } space && space.Free < space.Total / 100 * LowPercent;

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
        var freeMin = _monitor.RejectBelow(space.Total);
        space = space with { Free = space.Free - storage.Directory.Reserve.Refill(space.Free - (freeMin / 2)) };
        admission.SetHeadroom(space.IsKnown ? space.Free - freeMin : long.MaxValue, freeMin);
        _space = new(space);
        if (_monitor.Observe(space))
        {
            admission.RejectsWrites = !_monitor.AcceptsProduces;
            if (_monitor.AcceptsProduces)
            {
                Log.DiskReserveRestored(logger, space.Free);
            }
            else
            {
                registry.ReconsiderLeading();
                Log.DiskReserveReached(logger, space.Free, freeMin);
            }
        }

        // Retry even while produces are rejected: a stalled follower must catch up before it can apply the trim that
        // frees more space.
        if (retriesWrites && space.Free >= freeMin / 4)
            RetryWrites();
    }

    internal void RetryWrites()
    {
        storage.Journal.RetryIfStalled();
        foreach (var replica in registry.All)
            replica.Backlog.Retry();
    }
}
