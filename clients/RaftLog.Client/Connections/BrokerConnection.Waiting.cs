namespace RaftLog.Client.Connections;

/// <content>Request timeouts. One timer serves all calls and the idle limit.</content>
internal sealed partial class BrokerConnection
{
    /// <summary>The start of the error message for a broker that does not respond to a connection's first request.</summary>
    internal const string SilentOpening = "The broker accepted the connection but did not respond";

    private readonly ITimer _clock;
    private long _looksAt = long.MaxValue;

    private TimeProvider Time => _services.Options.TimeProvider;

    private IEnumerable<PendingCall> Waiting => _unanswered.Concat(_unsentLogin).Concat(_unsent).Where(static call => !call.IsOver);

    /// <summary>Starts a call's timeout. The caller must hold the lock.</summary>
    private void Limit(PendingCall call)
    {
        var now = Time.GetTimestamp();
        call.Deadline = now + Ticks(call.Timeout);
        call.LookAt = call.Watch is { } watch ? Math.Min(call.Deadline, now + Ticks(watch.Grace)) : call.Deadline;
        Arm(call.LookAt, now);
    }

    private void Arm(long lookAt, long now)
    {
        if (lookAt >= _looksAt || _end is not null) return;
        _looksAt = lookAt;

        // Round up: timers count whole milliseconds, and rounding down would fire repeatedly before the deadline.
        _clock.Change(TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(Time.GetElapsedTime(now, lookAt).TotalMilliseconds))), Timeout.InfiniteTimeSpan);
    }

    private void Look()
    {
        List<PendingCall> due;
        var now = Time.GetTimestamp();
        lock (_gate)
        {
            _looksAt = long.MaxValue;
            due = [.. Waiting.Where(call => call.LookAt <= now)];
        }

        foreach (var call in due)
        {
            // A call without a Watch is due only at its deadline.
            var isLate = call.Deadline <= now;
            if (isLate || call.Watch!.HasSuccessor())
            {
                Close(Silent(call, isLate));
                return;
            }

            call.LookAt = Math.Min(call.Deadline, now + Ticks(call.Watch.CheckInterval));
        }

        lock (_gate)
        {
            foreach (var call in Waiting) Arm(call.LookAt, now);
        }

        CheckIdle();
    }

    private Problem Silent(PendingCall call, bool isLate) => (isLate, IsOpening: _versions is null) switch
    {
        (true, true) => new(ErrorCode.NetworkException, _address.ToString(), $"{SilentOpening} within {call.Timeout.TotalSeconds} s."),
        (true, false) => new(ErrorCode.RequestTimedOut, _address.ToString(), $"The broker did not respond to {call.Api} within {call.Timeout.TotalSeconds} s."),
        _ => new(ErrorCode.NetworkException, _address.ToString(), $"The broker did not respond to {call.Api}, and the leader has changed."),
    };

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * Time.TimestampFrequency);
}
