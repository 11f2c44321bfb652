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
    FsyncScheduler? FsyncScheduler => null;

    /// <summary>
    /// True if a small write to the page cache is unlikely to block, so a pump may write inline. A blocked pump would
    /// stall the connections or ticks that its thread serves. Never blocks.
    /// </summary>
    bool AllowsInlineWrites => true;

    /// <summary>Reports the duration of a pump's inline write.</summary>
    void RecordInlineWrite(TimeSpan time) { }
}
