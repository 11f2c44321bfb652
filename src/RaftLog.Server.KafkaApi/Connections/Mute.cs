using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>
/// Pauses reading from a client that has exceeded a quota. Responses are still sent and carry the throttle time
/// (KIP-219). Clients that support KIP-219 stop sending; other clients' requests simply wait. Thread-safe.
/// </summary>
internal sealed class Mute(ResponseQueue queue, TimeProvider time)
{
    private readonly Lock _lock = new();
    private ITimer? _timer;
    private long _endTimestamp;
    private bool _isMuted;
    private bool _isDisabled;

    /// <summary>The end of the current or last mute, on the broker's monotonic clock.</summary>
    internal long EndTimestamp => Interlocked.Read(ref _endTimestamp);

    /// <summary>Mutes the connection for at least <paramref name="duration"/> from now.</summary>
    /// <returns>The time by which the mute was extended.</returns>
    internal TimeSpan Extend(TimeSpan duration)
    {
        lock (_lock)
        {
            if (_isDisabled)
                return TimeSpan.Zero;
            var now = time.GetTimestamp();
            var left = _isMuted ? time.GetElapsedTime(now, _endTimestamp) : TimeSpan.Zero;
            if (duration <= left)
                return TimeSpan.Zero;
            Interlocked.Exchange(ref _endTimestamp, now + (long)(duration.TotalSeconds * time.TimestampFrequency));
            _timer ??= time.CreateTimer(
                static state => ((Mute)state!).Expire(),
                this,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            _timer.Change(duration, Timeout.InfiniteTimeSpan);
            if (!_isMuted)
                queue.PauseReading(true);
            _isMuted = true;
            return duration - left;
        }
    }

    internal void End()
    {
        lock (_lock)
        {
            if (!_isMuted)
                return;
            _isMuted = false;
            _timer?.Dispose();
            _timer = null;
            Interlocked.Exchange(ref _endTimestamp, time.GetTimestamp());
            queue.PauseReading(false);
        }
    }

    /// <summary>
    /// Unmutes permanently. A pending timer would keep a closing connection in memory and leave its last requests
    /// unread.
    /// </summary>
    internal void Disable()
    {
        lock (_lock)
            _isDisabled = true;
        End();
    }

    /// <summary>Sets the remaining throttle time on a response.</summary>
    internal void SetThrottleTime(IWireMessage response)
    {
        var left = time.GetElapsedTime(time.GetTimestamp(), EndTimestamp);
        if (left <= TimeSpan.Zero || response is not IThrottledResponse throttled)
            return;
        throttled.ThrottleTimeMs = Math.Max(throttled.ThrottleTimeMs, (int)Math.Ceiling(left.TotalMilliseconds));
    }

    private void Expire()
    {
        lock (_lock)
        {
            // Recheck: timers and timestamps use different clocks, and the mute may have been extended.
            var left = time.GetElapsedTime(time.GetTimestamp(), _endTimestamp);
            if (left > TimeSpan.Zero)
                _timer?.Change(
                    TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)),
                    Timeout.InfiniteTimeSpan
                );
            else
                End();
        }
    }
}
