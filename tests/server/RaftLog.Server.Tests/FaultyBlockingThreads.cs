using RaftLog.Server.Cluster;

namespace RaftLog.Server.Tests;

/// <summary>Counts the work for a broker's I/O threads, and can reject it.</summary>
internal sealed class FaultyBlockingThreads(IBlockingThreads inner) : IBlockingThreads
{
    private int _offered;

    /// <summary>True while work is rejected, as on a disk that cannot keep up.</summary>
    internal bool IsFull { get; set; }

    /// <summary>The number of calls of <see cref="TryRun"/>.</summary>
    internal int Offered => Volatile.Read(ref _offered);

    public bool TryRun(IThreadPoolWorkItem work)
    {
        Interlocked.Increment(ref _offered);
        return !IsFull && inner.TryRun(work);
    }
}
