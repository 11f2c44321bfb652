namespace RaftLog.Replication.Replicas.Snapshots;

/// <summary>
/// Limits the memory that a broker's leaders use for outgoing snapshots. One snapshot of any size is always allowed.
/// Thread-safe.
/// </summary>
internal sealed class SnapshotBudget(long bytesMax)
{
    private long _taken;

    /// <summary>Tries to reserve bytes. After success, the caller must release them with <c>Return</c>.</summary>
    internal bool TryTake(long bytes)
    {
        var before = Interlocked.Read(ref _taken);
        while (before == 0 || before + bytes <= bytesMax)
        {
            var seen = Interlocked.CompareExchange(ref _taken, before + bytes, before);
            if (seen == before)
                return true;
            before = seen;
        }

        return false;
    }

    internal void Return(long bytes) => Interlocked.Add(ref _taken, -bytes);
}
