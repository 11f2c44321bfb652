namespace RaftLog.Storage.Node;

/// <summary>A component that buffers writes and makes them durable on request.</summary>
public interface IFlushable
{
    /// <summary>The flush priority. Must not change.</summary>
    FlushPriority Priority { get; }

    /// <summary>
    /// The approximate bytes for which the next flush needs room in the <see cref="FlushWindow"/>. Read under the
    /// scheduler's lock, so it must not take a lock.
    /// </summary>
    long BacklogBytes { get; }

    /// <summary>
    /// Writes and syncs pending data. Runs on a flusher thread, never concurrently for the same flushable. Must not
    /// throw: failures are reported to the flushable's owner.
    /// </summary>
    /// <returns>True when more became pending meanwhile, so that it must be flushed again.</returns>
    bool Flush();
}
