namespace RaftLog.Simulator;

/// <summary>
/// A node's clocks: simulated time with a per-node drift. Timers stop when the incarnation that created them ends.
/// </summary>
internal sealed class NodeClock(World world, Node node, double rate, long tick) : TimeProvider
{
    private readonly List<long> _ticks = [];

    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(GetTimestamp()) + node.WallOffset;

    /// <summary>
    /// Returns the number of ticks to subtract from a lease, because ticks were late or missed during a pause. Every
    /// counted tick must fall within the lease duration on this clock (trap 18).
    /// </summary>
    internal int OverdueIn(int leaseTicks)
    {
        for (var counted = leaseTicks; counted > 0; counted--)
        {
            if (counted <= _ticks.Count && GetTimestamp() - _ticks[^counted] <= leaseTicks * tick)
                return leaseTicks - counted;
        }

        return leaseTicks;
    }

    public override long GetTimestamp() => (long)(world.Now * rate);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new Timer(this, callback, state).Started(dueTime, period);

    private sealed class Timer(NodeClock clock, TimerCallback callback, object? state) : ITimer
    {
        private TimeSpan _period;
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _period = period;
            Arm(dueTime, ++_version);
            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        internal Timer Started(TimeSpan dueTime, TimeSpan period)
        {
            Change(dueTime, period);
            return this;
        }

        private void Arm(TimeSpan delay, int version)
        {
            if (delay < TimeSpan.Zero)
                return;
            clock.World.At(clock.Owner, (long)(delay.Ticks / clock.Rate), () => Fire(version), counts: false);
        }

        private void Fire(int version)
        {
            if (version != _version)
                return;
            if (_period > TimeSpan.Zero)
                Arm(_period, version);
            if (_period.Ticks == clock.Tick)
                clock.Ticked();
            callback(state);
        }
    }

    private void Ticked()
    {
        if (_ticks.Count == 64)
            _ticks.RemoveRange(0, 32);
        _ticks.Add(GetTimestamp());
    }

    private World World => world;

    private long Tick => tick;

    private Node Owner => node;

    private double Rate => rate;
}
