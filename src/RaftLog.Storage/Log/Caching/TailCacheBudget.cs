using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Caching;

/// <summary>
/// Limits the total size of a node's tail caches by evicting the oldest entries of any log. Unwritten entries cannot be
/// evicted, so they may exceed the limit; the Raft groups bound them separately. Thread-safe.
/// </summary>
/// <param name="bytesMax">The bound in bytes.</param>
public sealed class TailCacheBudget(long bytesMax)
{
    /// <summary>
    /// The maximum number of tracked appends. Above this number, the oldest appends are evicted even if the byte limit
    /// is not reached.
    /// </summary>
    private const int TicketsMax = 1 << 18;

    private readonly ConcurrentQueue<(TailCacheAccount Owner, LogIndex End)> _byAge = new();
    private long _bytes;
    private int _tickets;

    /// <summary>The current total size of the tail caches, in bytes.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>
    /// Accounts for entries that were just added to a log's tail cache, and evicts the oldest entries if the limit is
    /// exceeded. The caller must not hold any lock.
    /// </summary>
    /// <param name="owner">The log; null if its writer evicts the entries.</param>
    /// <param name="end">The index after the entries.</param>
    /// <param name="bytes">The size of the entries.</param>
    internal void Charge(TailCacheAccount? owner, LogIndex end, long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        if (owner is not null)
            Enqueue(owner, end);
        EvictOldest();
    }

    /// <summary>
    /// Evicts until the limit is met. Also called after a flush, which makes entries evictable. The caller must not
    /// hold any lock.
    /// </summary>
    internal void EvictOldest() => EvictDownTo(bytesMax);

    /// <summary>
    /// Evicts the oldest written entries until at most <paramref name="bytes"/> remain. The caller must not hold any
    /// lock.
    /// </summary>
    public void EvictDownTo(long bytes)
    {
        while ((Bytes > bytes || Volatile.Read(ref _tickets) > TicketsMax) && _byAge.TryDequeue(out var oldest))
        {
            Interlocked.Decrement(ref _tickets);
            if (oldest.Owner.EvictBelow(oldest.End))
                continue;

            // The oldest append is not written yet, so it cannot be evicted. Requeue it and stop. The Raft groups limit
            // their unwritten entries separately.
            Enqueue(oldest.Owner, oldest.End);
            break;
        }
    }

    internal void Release(long bytes) => Interlocked.Add(ref _bytes, -bytes);

    private void Enqueue(TailCacheAccount owner, LogIndex end)
    {
        _byAge.Enqueue((owner, end));
        Interlocked.Increment(ref _tickets);
    }
}
