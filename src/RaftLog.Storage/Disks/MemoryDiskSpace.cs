namespace RaftLog.Storage.Disks;

/// <summary>Tracks the used and free bytes of a <see cref="MemoryDisk"/>. Thread-safe.</summary>
internal sealed class MemoryDiskSpace(long capacityBytes)
{
    private long _used;

    public DiskSpace Space => new(capacityBytes - Interlocked.Read(ref _used), capacityBytes);

    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) <= capacityBytes)
            return true;
        Interlocked.Add(ref _used, -bytes);
        return false;
    }

    /// <summary>Accounts for existing data, even if it exceeds the capacity.</summary>
    public void Take(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Return(long bytes) => Interlocked.Add(ref _used, -bytes);
}
