namespace RaftLog.Storage.Node;

/// <summary>Something that gathers writes and makes them durable when told to.</summary>
public interface IFlushable
{
    /// <summary>What it goes before. Constant.</summary>
    FlushPriority Priority => FlushPriority.Ordinary;

    /// <summary>About how many bytes wait to be written and synced. Asked under the scheduler's lock, so it takes none.</summary>
    long BacklogBytes => 0;

    /// <summary>
    /// Writes what is pending and makes it durable; runs on a flusher thread, never two at a time for one flushable. It does not throw:
    /// failures are reported to its owner.
    /// </summary>
    /// <returns>True when more became pending meanwhile, so that it must be flushed again.</returns>
    bool Flush();
}
