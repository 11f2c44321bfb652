namespace RaftLog.Client.Connections;

/// <content>
/// The idle limit. A load balancer may drop an idle connection without notifying either side, and the next request then
/// waits for its whole timeout.
/// </content>
internal sealed partial class BrokerConnection
{
    private static readonly Problem IdleProblem = new(
        ErrorCode.NetworkException,
        Detail: "The client closed an idle connection."
    );

    /// <summary>When the last response arrived, or the connection was last handed out.</summary>
    private long _usedAt;

    private TimeSpan IdleMax => _services.Options.ConnectionIdleMax;

    /// <summary>The caller must hold the lock.</summary>
    private bool IsBusy => _isAuthenticating || PendingCalls.Any();

    /// <summary>
    /// Resets the idle time, so that the connection is not closed as idle just before the caller sends its request.
    /// Returns false if the connection is closed.
    /// </summary>
    internal bool TryReuse()
    {
        // Check the idle time here too, because the timer fires late if the process was suspended.
        var now = Time.GetTimestamp();
        Close(IdleProblem, ifIdleAt: now);
        lock (_gate)
        {
            _usedAt = now;
            return _closeReason is null;
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    private bool IsIdle(long now) => IdleMax != Timeout.InfiniteTimeSpan && now - _usedAt >= Ticks(IdleMax) && !IsBusy;

    /// <summary>Closes the connection if it is idle for too long, or else sets the timer for the next check.</summary>
    private void CheckIdle()
    {
        if (IdleMax == Timeout.InfiniteTimeSpan)
            return;
        var now = Time.GetTimestamp();
        Close(IdleProblem, ifIdleAt: now);
        lock (_gate)
        {
            var idleAt = _usedAt + Ticks(IdleMax);
            Arm(idleAt > now ? idleAt : now + Ticks(IdleMax), now);
        }
    }
}
