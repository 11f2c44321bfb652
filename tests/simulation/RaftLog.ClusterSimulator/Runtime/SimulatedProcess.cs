namespace RaftLog.ClusterSimulator.Runtime;

/// <summary>
/// The clock of one run of a broker or client. A pause defers its timers. After its end no timer fires, so its tasks
/// never resume.
/// </summary>
internal sealed class SimulatedProcess(World world) : TimeProvider
{
    internal bool HasEnded { get; set; }

    internal TimeSpan PausedUntil { get; set; }

    internal TimeSpan WallClockSkew { get; init; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => World.Epoch + world.Now + WallClockSkew;

    /// <summary>Never zero, which some code takes for "not set".</summary>
    public override long GetTimestamp() => world.Now.Ticks + TimeSpan.TicksPerHour;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    internal void After(TimeSpan delay, Action action) => world.After(delay, () =>
        {
            if (HasEnded)
                return;
            if (PausedUntil > world.Now)
                After(PausedUntil - world.Now, action);
            else
                action();
        });

    internal Task DelayAsync(TimeSpan delay)
    {
        var passed = new TaskCompletionSource();
        After(delay, passed.SetResult);
        return passed.Task;
    }

    private sealed class Timer(SimulatedProcess process, TimerCallback callback, object? state) : ITimer
    {
        /// <summary>The resolution of .NET's timers. Time therefore passes in a loop that waits for zero.</summary>
        private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(1);

        private int _version;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime >= TimeSpan.Zero && !_isDisposed)
                process.After(dueTime < DelayMin ? DelayMin : dueTime, () => Fire(version, period));
            return !_isDisposed;
        }

        public void Dispose() => (_isDisposed, _version) = (true, _version + 1);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(int version, TimeSpan period)
        {
            if (version != _version)
                return;
            if (period > TimeSpan.Zero)
                Change(period, period);
            callback(state);
        }
    }
}
