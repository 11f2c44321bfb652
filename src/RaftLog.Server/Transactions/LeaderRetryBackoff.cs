namespace RaftLog.Server.Transactions;

/// <summary>Exponential backoff for reaching a leader. The first delays suit a leadership transfer, and the maximum suits an election.</summary>
internal sealed class LeaderRetryBackoff(TimeProvider time)
{
    private const int PauseMsMax = 200;

    private readonly long _started = time.GetTimestamp();
    private int _pauseMs = 2;

    /// <summary>The time since the first attempt began.</summary>
    internal TimeSpan Elapsed => time.GetElapsedTime(_started);

    internal Task PauseAsync()
    {
        _pauseMs = Math.Min(2 * _pauseMs, PauseMsMax);
        return Task.Delay(TimeSpan.FromMilliseconds(_pauseMs), time);
    }
}
