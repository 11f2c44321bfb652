namespace RaftLog.Testing;

/// <summary>The active faults of a broker's disk. Thread-safe.</summary>
internal sealed class DiskFaults
{
    private readonly object _gate = new();
    private TimeSpan _delay;
    private bool _isOff;
    private volatile bool _isFull;

    internal TimeSpan Delay
    {
        get
        {
            lock (_gate)
                return _delay;
        }
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value.Ticks, nameof(Delay));
            lock (_gate)
            {
                _delay = value;
                Monitor.PulseAll(_gate);
            }
        }
    }

    /// <summary>True during a simulated crash, which skips all delays.</summary>
    internal bool IsOff
    {
        set
        {
            lock (_gate)
            {
                _isOff = value;
                Monitor.PulseAll(_gate);
            }
        }
    }

    internal bool IsFull
    {
        get => _isFull;
        set => _isFull = value;
    }

    /// <summary>Blocks for the configured delay. Lowering the delay also shortens a wait in progress.</summary>
    internal void Wait()
    {
        var began = TimeProvider.System.GetTimestamp();
        lock (_gate)
        {
            while (!_isOff && _delay - TimeProvider.System.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
                Monitor.Wait(_gate, (int)Math.Min(Math.Ceiling(left.TotalMilliseconds), int.MaxValue));
        }
    }
}
