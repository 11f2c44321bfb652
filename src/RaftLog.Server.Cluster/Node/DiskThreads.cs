using Microsoft.Extensions.Logging;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Observability;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <param name="window">Limits the large flushes in progress; null for no limit.</param>
internal sealed class DiskThreads(ThreadCounts counts, FlushWindow? window, ILogger logger) : IDiskThreads
{
    private readonly Flusher _flusher = new(counts.Flush, new FlushObserver(logger)) { Window = window };
    private readonly Flusher _probeFlusher = new(threads: 1);
    private readonly IoWorkers _io = new(counts.Read, onEscapedException: (job, e) =>
        BackgroundWorkLog.EscapedException(logger, job.GetType().Name, e)
    );

    // Each replica is queued at most once.
    private readonly IoWorkers _truncations = new(threads: 1, queueMax: int.MaxValue);

    public IFlushScheduler Flusher => _flusher;

    public IFlushScheduler ProbeFlusher => _probeFlusher;

    public IIoScheduler Io => _io;

    public IIoScheduler Truncations => _truncations;

    public int OpenersMax => counts.Flush;

    public void Drain()
    {
        _io.Dispose();
        _flusher.Dispose();
    }

    public void Dispose()
    {
        Drain();
        _truncations.Dispose();
        _probeFlusher.Dispose();
    }
}
