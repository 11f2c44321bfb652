namespace RaftLog.Server.Cluster;

/// <summary>Threads that may block on disk I/O. Cold reads must run here, never on a socket thread.</summary>
internal interface IBlockingThreads
{
    /// <summary>Queues <paramref name="work"/>. Returns false, without queuing it, when the queue is full.</summary>
    bool TryRun(IThreadPoolWorkItem work);
}
