namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// The clock of all clients of a run. It moves in ticks that run on the thread pool, and a missed tick is not made up
/// for. So it is about twelve times as fast as real time on an idle machine, and slows down with the clients on an
/// overloaded one. Thread-safe.
/// </summary>
internal sealed class VirtualClock(DateTimeOffset start) : TimeProvider
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan FastStep = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SlowStep = TimeSpan.FromMilliseconds(10);

    private readonly Lock _advancing = new();
    private readonly Lock _gate = new();
    private readonly HashSet<Timer> _armed = [];
    private volatile TaskCompletionSource _nextTick = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _now = 1;
    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    internal long Ticks => Volatile.Read(ref _ticks);

    internal Task NextTick => _nextTick.Task;

    /// <summary>True to give brokers more real time before the clients' timeouts.</summary>
    internal bool IsSlow { get; set; }

    public override long GetTimestamp() => Volatile.Read(ref _now);

    public override DateTimeOffset GetUtcNow() => start.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    internal async Task RunAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(TickInterval);
        while (!ct.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            Advance(IsSlow ? SlowStep : FastStep);
            Interlocked.Increment(ref _ticks);
            var tick = _nextTick;
            _nextTick = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            tick.SetResult();
        }
    }

    internal async Task WaitAsync(int ticks, CancellationToken ct = default)
    {
        for (var end = Ticks + ticks; Ticks < end; )
            await NextTick.WaitAsync(ct);
    }

    /// <summary>Moves the clock. When it returns, the callback of every timer that became due has run.</summary>
    internal void Advance(TimeSpan by)
    {
        lock (_advancing)
        {
            Timer[] due;
            lock (_gate)
            {
                Volatile.Write(ref _now, _now + by.Ticks);
                due = [.. _armed.Where(t => t.DueAt <= _now).OrderBy(static t => t.DueAt)];
                foreach (var timer in due)
                    timer.Change(timer.Period > TimeSpan.Zero ? timer.Period : Timeout.InfiniteTimeSpan, timer.Period);
            }

            foreach (var timer in due)
                timer.Fire();
        }
    }

    private sealed class Timer(VirtualClock clock, Action callback) : ITimer
    {
        private volatile bool _isDisposed;

        internal long DueAt { get; private set; }

        internal TimeSpan Period { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._gate)
            {
                (DueAt, Period) = (clock._now + dueTime.Ticks, period);
                if (_isDisposed || dueTime == Timeout.InfiniteTimeSpan)
                    clock._armed.Remove(this);
                else
                    clock._armed.Add(this);
                return !_isDisposed;
            }
        }

        public void Dispose()
        {
            _isDisposed = true;
            Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        internal void Fire()
        {
            if (!_isDisposed)
                callback();
        }
    }
}
