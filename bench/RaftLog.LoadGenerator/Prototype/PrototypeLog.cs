using RaftLog.Storage.Disks;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>An append-only file of batches. Thread-safe; appends do not block each other.</summary>
internal sealed class PrototypeLog(IDiskFile file) : IDisposable
{
    private readonly Lock _syncing = new();
    private long _end;
    private long _written;
    private long _synced;

    /// <returns>The value to pass to <see cref="Sync"/>.</returns>
    internal long Append(ReadOnlySpan<byte> batch)
    {
        file.Write(batch, Interlocked.Add(ref _end, batch.Length) - batch.Length);
        return Interlocked.Increment(ref _written);
    }

    /// <summary>Blocks until an append is durable. One fsync covers all appends written before it began.</summary>
    internal void Sync(long append)
    {
        lock (_syncing)
        {
            if (_synced >= append)
                return;
            var written = Volatile.Read(ref _written);
            file.SyncData();
            _synced = written;
        }
    }

    public void Dispose() => file.Dispose();
}
