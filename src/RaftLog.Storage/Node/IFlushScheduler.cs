namespace RaftLog.Storage.Node;

/// <summary>
/// Schedules flushes. Production uses <see cref="Flusher"/>; the simulator has a separate implementation.
/// </summary>
public interface IFlushScheduler
{
    /// <summary>
    /// Requests a flush that begins after this call, unless one is already queued. Called from pumps, so it never
    /// blocks, and does not allocate after warm-up.
    /// </summary>
    void Schedule(IFlushable flushable);

    /// <summary>The fair fsync scheduler; null if fair scheduling is off.</summary>
    FsyncScheduler? FsyncScheduler { get; }
}
