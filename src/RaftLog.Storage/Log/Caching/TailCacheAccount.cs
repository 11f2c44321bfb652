using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Caching;

/// <summary>Evicts entries from one log's tail cache, and returns their bytes to the budget. Thread-safe.</summary>
internal sealed class TailCacheAccount(LogState state, TailCacheBudget budget)
{
    // Cleared on close, so that the budget's eviction queue does not keep a closed log in memory.
    private volatile LogState? _state = state;

    /// <summary>Evicts the entries below <paramref name="end"/>. Returns false if some are not written yet.</summary>
    internal bool EvictBelow(LogIndex end)
    {
        if (_state is not { } log)
            return true;
        long bytes;
        bool all;
        lock (log.Gate)
        {
            bytes = log.Tail.EvictBelow(LogIndex.Min(end, log.DiskEnd));
            all = log.Tail.Count == 0 || log.Tail[0].Index >= end;
        }

        budget.Release(bytes);
        return all;
    }

    internal void Close() => _state = null;
}
