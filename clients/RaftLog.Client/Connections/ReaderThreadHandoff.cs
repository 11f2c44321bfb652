namespace RaftLog.Client.Connections;

/// <summary>
/// Decides when a connection's reader thread may run application code inline, and when a new reader thread must take over. Starts no threads itself.
/// Guarded by the connection's lock.
/// </summary>
internal sealed class ReaderThreadHandoff
{
    /// <summary>The maximum number of responses for which inline execution is disabled after repeated thread replacements.</summary>
    internal const int StaysMax = 1024;

    private int _awayThread;
    private long _absences;
    private long _absencesSeen;
    private int _returns;
    private int _replacements;
    private int _stays;

    /// <summary>Returns true if the reader thread may run application code. The thread must call <see cref="ComeBack"/> afterwards.</summary>
    internal bool TryLeave(int thread)
    {
        if (_stays > 0)
        {
            _stays--;
            return false;
        }

        _awayThread = thread;
        _absences++;
        return true;
    }

    /// <summary>Returns false if another thread has taken over reading.</summary>
    internal bool ComeBack(int thread)
    {
        if (_awayThread != thread) return false;
        _awayThread = 0;
        if (++_returns >= StaysMax) _replacements = 0;
        return true;
    }

    /// <summary>
    /// Called when a response needs a reader. Returns true if the caller must start a new reader thread, because the current reader is running
    /// application code and is not the calling thread.
    /// </summary>
    internal bool Replace(int thread)
    {
        if (_awayThread == 0 || _awayThread == thread) return false;
        (_awayThread, _returns) = (0, 0);
        _stays = Math.Min(1 << Math.Min(++_replacements, 10), StaysMax);
        return true;
    }

    /// <summary>Periodic watchdog check. Application code may hold the reader thread indefinitely, or even block it on a response.</summary>
    /// <returns>Whether to start a new reader thread, and whether to schedule another check.</returns>
    internal (bool IsOverdue, bool LookAgain) LookAround()
    {
        var isNew = _absences != _absencesSeen;
        _absencesSeen = _absences;
        return (!isNew && Replace(thread: 0), isNew);
    }
}
