namespace RaftLog.Storage.Node;

/// <summary>
/// Schedules flushes. Production uses <see cref="Flusher"/>; the simulator has a separate implementation.
/// </summary>
public interface IFlushScheduler
{
    /// <summary>The largest value of <see cref="FlushBytesMax"/>.</summary>
    const long FlushBytesLimit = 8 << 20;

    /// <summary>A log syncs and ends its flush once it has written this many bytes. Thread-safe.</summary>
    long FlushBytesMax { get; }

    /// <summary>
    /// Requests a flush that begins after this call, unless one is already queued. Called from pumps, so it never
    /// blocks, and does not allocate after warm-up.
    /// </summary>
    void Schedule(IFlushable flushable);
}
