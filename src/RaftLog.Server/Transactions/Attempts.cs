namespace RaftLog.Server.Transactions;

/// <summary>Paces attempts to reach a leader: the first pauses suit a handover, the longest an election.</summary>
internal sealed class Attempts(TimeProvider time)
{
    private const int PauseMsMax = 200;

    private readonly long _started = time.GetTimestamp();
    private int _pauseMs = 2;

    /// <summary>Since before the first.</summary>
    internal TimeSpan Elapsed => time.GetElapsedTime(_started);

    internal Task PauseAsync()
    {
        _pauseMs = Math.Min(2 * _pauseMs, PauseMsMax);
        return Task.Delay(TimeSpan.FromMilliseconds(_pauseMs), time);
    }
}
