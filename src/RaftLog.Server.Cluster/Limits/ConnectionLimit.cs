using Microsoft.Extensions.Logging;
using RaftLog.Net;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>A connection limit derived from an available resource, such as memory or file descriptors.</summary>
/// <param name="Count">The number of connections.</param>
/// <param name="Source">The setting that an operator has to raise.</param>
internal sealed record ConnectionLimit(int Count, string Source)
{
    internal ConnectionSlots CreateSlots(string pool, ResourceMetrics metrics, ILogger logger)
    {
        var evictions = 0L;
        var slots = new ConnectionSlots(Count, _ =>
        {
            Interlocked.Increment(ref evictions);
            Log.ConnectionLimitReached(logger, pool, Count, Source);
        });
        metrics.WatchDescriptors(pool, Count, () => slots.Count, () => Interlocked.Read(ref evictions));
        return slots;
    }
}
