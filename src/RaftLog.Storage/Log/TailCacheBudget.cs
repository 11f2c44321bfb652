using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>
/// The bound on bytes that all logs of a node keep in memory for tail reads. The oldest go first, whichever log they are of;
/// entries not yet written stay, so what is pending may exceed the bound (the groups bound that). Thread-safe.
/// </summary>
/// <param name="bytesMax">The bound in bytes.</param>
public sealed class TailCacheBudget(long bytesMax)
{
    /// <summary>How many appends are remembered by age; beyond, the oldest are evicted even if the bytes would fit.</summary>
    private const int TicketsMax = 1 << 18;

    private readonly ConcurrentQueue<(Owner Owner, LogIndex End)> _byAge = new();
    private long _bytes;
    private int _tickets;

    /// <summary>Bytes kept at the moment.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>
    /// Accounts for entries just added to a log's tail and evicts the oldest when over the bound. No lock may be held.
    /// </summary>
    internal void Charge(Owner owner, LogIndex end, long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        Enqueue(owner, end);
        EvictOldest();
    }

    /// <summary>Evicts while over the bound; also called once entries have been written and may go. No lock may be held.</summary>
    internal void EvictOldest() => EvictDownTo(bytesMax);

    /// <summary>Evicts the oldest written entries until at most <paramref name="bytes"/> remain. No lock may be held.</summary>
    public void EvictDownTo(long bytes)
    {
        while ((Bytes > bytes || Volatile.Read(ref _tickets) > TicketsMax) && _byAge.TryDequeue(out var oldest))
        {
            Interlocked.Decrement(ref _tickets);
            if (oldest.Owner.Log?.EvictTailBelow(oldest.End) ?? true) continue;

            // Not written yet, so it cannot be evicted. Skip it for good: pending entries are bounded elsewhere.
            Enqueue(oldest.Owner, oldest.End);
            break;
        }
    }

    internal void Release(long bytes) => Interlocked.Add(ref _bytes, -bytes);

    private void Enqueue(Owner owner, LogIndex end)
    {
        _byAge.Enqueue((owner, end));
        Interlocked.Increment(ref _tickets);
    }

    /// <summary>The log that the entries belong to. A weak reference, because this list may outlive the log and must not keep it in memory.</summary>
    internal sealed class Owner(PartitionLog log)
    {
        private volatile PartitionLog? _log = log;

        /// <summary>The log; null once it is closed.</summary>
        internal PartitionLog? Log => _log;

        internal void Close() => _log = null;
    }
}
