namespace RaftLog.Replication.Replicas.Disks;

/// <summary>
/// Limits the pending bytes of all groups on a broker, without letting a stalled group block the others. Thread-safe.
/// </summary>
internal sealed class SharedBacklog(Func<long> bytesMax)
{
    private const int SmallBytesMax = 16 << 10;

    private long _bytes;

    internal long Bytes => Volatile.Read(ref _bytes);

    internal void Add(long change) => Interlocked.Add(ref _bytes, change);

    /// <summary>
    /// True if a group may add the bytes. A group with no pending bytes may always add a small batch, and may add a
    /// large batch while the total is below twice the limit.
    /// </summary>
    internal bool Admits(long bytes, bool isGroupIdle) =>
        isGroupIdle ? bytes <= SmallBytesMax || Bytes / 2 < bytesMax() : Bytes + bytes <= bytesMax();
}
