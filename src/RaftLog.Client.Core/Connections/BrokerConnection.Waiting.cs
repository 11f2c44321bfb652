namespace RaftLog.Client.Connections;

/// <content>Request timeouts. One timer serves all calls and the idle limit.</content>
internal sealed partial class BrokerConnection
{
    /// <summary>
    /// The start of the error message for a broker that does not respond to a connection's first request.
    /// </summary>
    internal const string NoResponseAfterConnect = "The broker accepted the connection but did not respond";

    private readonly ITimer _timeoutTimer;
    private long _timerDueAt = long.MaxValue;

    private TimeProvider Time => _services.Options.TimeProvider;

    private IEnumerable<PendingCall> PendingCalls =>
        _inFlight.Concat(_unsentSasl).Concat(_unsent).Where(static call => !call.IsCompleted);

    /// <summary>Starts a call's timeout. The caller must hold the lock.</summary>
    private void SetDeadline(PendingCall call)
    {
        var now = Time.GetTimestamp();
        var start = Math.Max(now, _throttledUntil);
        call.Deadline = start + Ticks(call.Timeout);
        call.CheckAt = call.LeaderDetector is { } leaderDetector
            ? Math.Min(call.Deadline, start + Ticks(leaderDetector.InitialDelay))
            : call.Deadline;
        Arm(call.CheckAt, now);
    }

    private void Arm(long checkAt, long now)
    {
        if (checkAt >= _timerDueAt || _closeReason is not null)
            return;
        _timerDueAt = checkAt;

        // Round up: timers count whole milliseconds, and rounding down would fire repeatedly before the deadline.
        _timeoutTimer.Change(
            TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(Time.GetElapsedTime(now, checkAt).TotalMilliseconds))),
            Timeout.InfiniteTimeSpan
        );
    }

    private void CheckTimeouts()
    {
        List<PendingCall> due;
        var now = Time.GetTimestamp();
        lock (_gate)
        {
            _timerDueAt = long.MaxValue;
            due = [.. PendingCalls.Where(call => call.CheckAt <= now)];
        }

        foreach (var call in due)
        {
            // LeaderDetector is not null unless the call has timed out: a call without a detector is checked only at
            // its deadline.
            var isTimedOut = call.Deadline <= now;
            if (isTimedOut || call.LeaderDetector!.HasLeaderChanged())
            {
                Close(NoResponseProblem(call, isTimedOut));
                return;
            }

            call.CheckAt = Math.Min(call.Deadline, now + Ticks(call.LeaderDetector.CheckInterval));
        }

        lock (_gate)
        {
            foreach (var call in PendingCalls)
                Arm(call.CheckAt, now);
        }

        CheckThrottle(now);
        CheckIdle();
    }

    private Problem NoResponseProblem(PendingCall call, bool isTimedOut) =>
        (isTimedOut, IsOpening: _versions is null) switch
        {
            (true, true) => new(
                ErrorCode.NetworkException,
                _address.ToString(),
                $"{NoResponseAfterConnect} within {call.Timeout.TotalSeconds} s."
            ),
            (true, false) => new(
                ErrorCode.RequestTimedOut,
                _address.ToString(),
                $"The broker did not respond to {call.Api} within {call.Timeout.TotalSeconds} s."
            ),
            _ => new(
                ErrorCode.NetworkException,
                _address.ToString(),
                $"The broker did not respond to {call.Api}, and the leader has changed."
            ),
        };

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * Time.TimestampFrequency);
}
