namespace RaftLog.Client.Connections;

/// <summary>
/// Decides when a connection's reader thread may run application code inline, and when a new reader thread must take
/// over. Starts no threads itself. Guarded by the connection's lock.
/// </summary>
internal sealed class ReaderThreadHandoff
{
    /// <summary>
    /// The maximum number of responses for which inline execution is disabled after repeated thread replacements.
    /// </summary>
    internal const int InlineSkipsMax = 1024;

    private int _inlineThread;
    private long _inlineRuns;
    private long _inlineRunsSeen;
    private int _returns;
    private int _replacements;
    private int _inlineSkips;

    /// <summary>
    /// Returns true if the reader thread may run application code. The thread must call <see cref="EndInline"/>
    /// afterwards.
    /// </summary>
    internal bool TryBeginInline(int thread)
    {
        if (_inlineSkips > 0)
        {
            _inlineSkips--;
            return false;
        }

        _inlineThread = thread;
        _inlineRuns++;
        return true;
    }

    /// <summary>Returns false if another thread has taken over reading.</summary>
    internal bool EndInline(int thread)
    {
        if (_inlineThread != thread)
            return false;
        _inlineThread = 0;
        if (++_returns >= InlineSkipsMax)
            _replacements = 0;
        return true;
    }

    /// <summary>
    /// Called when a response needs a reader. Returns true if the caller must start a new reader thread, because the
    /// current reader is running application code and is not the calling thread.
    /// </summary>
    internal bool Replace(int thread)
    {
        if (_inlineThread == 0 || _inlineThread == thread)
            return false;
        (_inlineThread, _returns) = (0, 0);
        _inlineSkips = Math.Min(1 << Math.Min(++_replacements, 10), InlineSkipsMax);
        return true;
    }

    /// <summary>
    /// Periodic watchdog check. Application code may hold the reader thread indefinitely, or even block it on a
    /// response.
    /// </summary>
    /// <returns>Whether to start a new reader thread, and whether to schedule another check.</returns>
    internal (bool IsOverdue, bool NeedsRecheck) CheckOverdue()
    {
        var isNew = _inlineRuns != _inlineRunsSeen;
        _inlineRunsSeen = _inlineRuns;
        return (!isNew && Replace(thread: 0), isNew);
    }
}
