namespace RaftLog.Client.Consuming;

/// <summary>
/// The memory of records that wait in lanes, for one partition or for all. Counted per batch. Thread-safe.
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
