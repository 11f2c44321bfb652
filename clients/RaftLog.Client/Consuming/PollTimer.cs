namespace RaftLog.Client.Consuming;

/// <summary>
/// Measures the time since the application last requested a record (<c>max.poll.interval.ms</c>), because a stalled
/// consumer blocks its partitions. Sets only a flag per record, so the resolution is the interval between checks.
/// </summary>
internal sealed class PollTimer(TimeProvider time)
{
    private long _since = time.GetTimestamp();
    private volatile bool _isWaiting;
    private volatile bool _hasProgress;

    /// <summary>
    /// Returns how long a handler has held up a backlog. Progress of the other workers would otherwise hide
    /// that stall. Null unless handlers are running.
    /// </summary>
    internal Func<TimeSpan>? BlockedTime { get; set; }

    internal TimeProvider Time => time;

    internal bool IsWaiting => _isWaiting;

    /// <summary>Sets whether the application is waiting for records, which does not count as processing time.</summary>
    internal void SetWaiting(bool isWaiting)
    {
        _isWaiting = isWaiting;
        RecordProgress();
    }

    /// <summary>Records that the application requested a record or that a handler finished. Thread-safe.</summary>
    internal void RecordProgress()
    {
        if (!_hasProgress)
            _hasProgress = true;
    }

    /// <summary>Returns the time since a check last observed progress. Not thread-safe.</summary>
    internal TimeSpan MeasureIdleTime()
    {
        if (_hasProgress || _isWaiting)
            (_hasProgress, _since) = (false, time.GetTimestamp());
        var (idleTime, blocked) = (time.GetElapsedTime(_since), BlockedTime?.Invoke() ?? TimeSpan.Zero);
        return idleTime > blocked ? idleTime : blocked;
    }
}
