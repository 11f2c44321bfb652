namespace RaftLog.Storage.Log.Caching;

/// <summary>
/// Evicts the pages of large synced writes from the page cache, for a log that has no readers. The kernel reuses those
/// pages for the next writes, and the rest of the cache is left to the logs that consumers read. Where direct I/O is
/// possible, such writes leave no pages to evict.
/// </summary>
internal sealed class PageCacheTrimmer
{
    /// <summary>Smaller fsyncs leave their pages cached, so low-volume logs stay warm for a failover.</summary>
    private const int SyncedBytesMin = 128 << 10;

    /// <summary>
    /// The kernel skips a folio that is only partly in the range, so ranges overlap by the largest folio.
    /// </summary>
    private const int OverlapBytes = 2 << 20;

    /// <summary>Thread-safe.</summary>
    internal bool IsEnabled { get; set; }

    /// <summary>True if a write of this size would be evicted after its fsync, and so need not be cached.</summary>
    internal bool Evicts(long bytes) => IsEnabled && bytes >= SyncedBytesMin;

    /// <summary>
    /// Called after an fsync that covered <paramref name="bytes"/> bytes before <paramref name="end"/>.
    /// </summary>
    internal void Synced(SharedFile file, long end, long bytes)
    {
        if (!Evicts(bytes))
            return;
        var from = Math.Max(0, end - bytes - OverlapBytes);
        file.File.DropCachedPages(from, end - from);
    }
}
