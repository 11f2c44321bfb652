namespace RaftLog.Client.Consuming;

/// <summary>
/// Counts the bytes of the records in worker queues, either for one partition or for all partitions. Bytes are added
/// and removed per batch. Thread-safe.
/// </summary>
internal sealed class QueuedBytes(long limit)
{
    private long _bytes;

    internal bool IsFull => Volatile.Read(ref _bytes) >= limit;

    internal void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <returns>True if the total dropped below the limit.</returns>
    internal bool Remove(long bytes)
    {
        var left = Interlocked.Add(ref _bytes, -bytes);
        return left < limit && left + bytes >= limit;
    }
}
