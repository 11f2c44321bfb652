using RaftLog.Primitives;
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
    private const long WalBytesMax = 64 << 20;

    /// <summary>The default size of the write-ahead log.</summary>
    internal long WalBytes { get; private init; }

    internal static DiskBudget None => new(0, long.MaxValue);

    internal static DiskBudget Of(IDisk disk, long minFreeDisk)
    {
        try
        {
            // Produces are rejected when free space falls below a threshold of at most 1/20 of the volume. That 1/20
            // has room for the in-flight records of three leaders, at 1/64 of the volume each.
            if (disk.GetSpace() is not { IsKnown: true, Total: var total })
                return None;
            return new(Math.Min(ReserveBytesMax, FreeSpaceRule.For(minFreeDisk, total).MinimumBytes), total / 64)
            {
                WalBytes = Math.Min(WalBytesMax, total / 64),
            };
        }
        catch (DiskException)
        {
            // Some file systems do not report their size.
            return None;
        }
    }
}
