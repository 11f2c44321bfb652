namespace RaftLog.Testing;

/// <summary>
/// The broker's clock for retention, group session timeouts and offset expiry. It runs at real speed, and
/// <see cref="AdvanceAsync"/> moves it forward. Requests, connections and elections use the system clock and are not
/// affected. Thread-safe.
/// </summary>
/// <remarks>
/// Pass this clock to code under test that reads the time or produces records, because records keep their producer's
/// timestamp.
/// </remarks>
public sealed class BrokerTime : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly HashSet<Timer> _timers = [];
    private readonly Func<Task> _catchUp;
    private long _aheadTicks;

    internal BrokerTime(Func<Task> catchUp) => _catchUp = catchUp;

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Ahead;

    /// <inheritdoc/>
    public override long GetTimestamp() => System.GetElapsedTime(0).Ticks + Ahead.Ticks;

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>
    /// Moves the clock forward. Completes once the broker has deleted the expired records and removed the group members
    /// whose sessions timed out.
    /// </summary>
    /// <param name="by">The amount of time. Must not be negative.</param>
    public async Task AdvanceAsync(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(by.Ticks, nameof(by));
        Timer[] timers;
        lock (_gate)
        {
            _aheadTicks += by.Ticks;
            timers = [.. _timers];
        }

        foreach (var timer in timers)
            timer.Advanced();
        await _catchUp().ConfigureAwait(false);
    }

    private TimeSpan Ahead => new(Interlocked.Read(ref _aheadTicks));

    /// <summary>
    /// A system timer that is rescheduled whenever the clock jumps. A periodic timer fires at most once for a jump of
    /// any size.
    /// </summary>
    private sealed class Timer : ITimer
    {
        private readonly Lock _gate = new();
        private readonly BrokerTime _time;
        private readonly ITimer _real;
        private long? _dueAt;
        private TimeSpan _period;

        internal Timer(BrokerTime time, TimerCallback callback, object? state)
        {
            _time = time;
            _real = System.CreateTimer(
                _ =>
                {
                    Fired();
                    callback(state);
                },
                null,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            lock (time._gate)
                time._timers.Add(this);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                _dueAt = dueTime == Timeout.InfiniteTimeSpan ? null : _time.GetTimestamp() + dueTime.Ticks;
                _period = period;
                return _real.Change(dueTime, period);
            }
        }

        public void Dispose()
        {
            lock (_time._gate)
                _time._timers.Remove(this);
            _real.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            lock (_time._gate)
                _time._timers.Remove(this);
            return _real.DisposeAsync();
        }

        internal void Advanced()
        {
            lock (_gate)
            {
                if (_dueAt is not { } dueAt)
                    return;
                var left = TimeSpan.FromTicks(Math.Max(0, dueAt - _time.GetTimestamp()));
                _real.Change(left, _period);
            }
        }

        private void Fired()
        {
            lock (_gate)
                _dueAt =
                    _period == Timeout.InfiniteTimeSpan || _period == TimeSpan.Zero
                        ? null
                        : _time.GetTimestamp() + _period.Ticks;
        }
    }
}
