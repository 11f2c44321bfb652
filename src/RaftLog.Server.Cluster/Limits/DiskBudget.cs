using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>The bounds that follow from the size of the data volume (docs/operating/limits.md).</summary>
/// <param name="ReserveBytes">The size of the <see cref="DiskReserve"/>.</param>
/// <param name="UncommittedBytes">
/// The bound on records in flight, which are still written after produces have stopped.
/// </param>
internal readonly record struct DiskBudget(long ReserveBytes, long UncommittedBytes)
{
    private const long ReserveBytesMax = 64 << 20;

    internal static DiskBudget None => new(0, long.MaxValue);

    internal static DiskBudget Of(IDisk disk, long minFreeDisk)
    {
        try
        {
            // Produces stop with up to 1/20 of the volume free, which holds the records in flight from three leaders.
            var total = disk.GetSpace().Total;
            return total > 0
                ? new(Math.Min(ReserveBytesMax, new DiskSpaceMonitor(minFreeDisk).RejectBelow(total)), total / 64)
                : None;
        }
        catch (DiskException)
        {
            // Some file systems do not report their size.
            return None;
        }
    }
}
