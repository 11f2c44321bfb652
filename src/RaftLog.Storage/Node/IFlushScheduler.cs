namespace RaftLog.Storage.Node;

/// <summary>Decides when dirty things are flushed. Production uses <see cref="Flusher"/>, the simulator its own.</summary>
public interface IFlushScheduler
{
    /// <summary>
    /// Asks for a flush that begins after this call. Does nothing when one is already due. Called from pumps: it neither blocks nor, once
    /// warm, allocates.
    /// </summary>
    void Schedule(IFlushable flushable);

    /// <summary>How logs share the disk; null when each takes what it can.</summary>
    DiskTurns? Turns => null;

    /// <summary>
    /// True when the page cache is likely to take a small write at once, so that a pump may make it itself. Otherwise it would sleep, and with it the
    /// connections or the ticks that its thread serves. Never waits.
    /// </summary>
    bool TakesSmallWritesAtOnce => true;

    /// <summary>A pump has written by itself, which took this long.</summary>
    void SmallWriteTook(TimeSpan time)
    {
    }
}
