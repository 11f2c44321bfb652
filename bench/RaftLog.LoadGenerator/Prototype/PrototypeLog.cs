using RaftLog.Storage.Disks;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// A growing file with one batch after the other. Any thread; no batch waits for another to be written.
/// </summary>
internal sealed class PrototypeLog(IDiskFile file) : IDisposable
{
    private readonly Lock _syncing = new();
    private long _end;
    private long _written;
    private long _synced;

    /// <returns>What <see cref="Sync"/> takes.</returns>
    internal long Append(ReadOnlySpan<byte> batch)
    {
        file.Write(batch, Interlocked.Add(ref _end, batch.Length) - batch.Length);
        return Interlocked.Increment(ref _written);
    }

    /// <summary>Returns when an append is on the disk: one sync serves all that were written before it began.</summary>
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
