using RaftLog.Primitives;

namespace RaftLog.Replication.Time;

/// <summary>
/// A timing wheel for parked operations, which avoids one timer per operation. Adding and canceling are O(1) under a
/// short lock. A deadline fires up to one tick late and never early.
/// </summary>
/// <remarks>
/// The timer is armed for the earliest deadline, so a waiting consumer costs at most one wake-up per deadline.
/// Callbacks run on the timer thread, outside the lock. The wheel uses <see cref="TimeProvider"/>'s monotonic
/// timestamp, so wall-clock jumps have no effect.
/// </remarks>
public sealed class DeadlineWheel : IDisposable
{
    private const int Slots = 1024;

    private readonly Lock _lock = new();
    private readonly Deadline?[] _slots = new Deadline?[Slots];
    private readonly TimeProvider _time;
    private readonly TimeSpan _tick;
    private readonly long _startTimestamp;
    private readonly ITimer _timer;
    private long _currentTick;
    private long _armedFor = long.MaxValue;
    private int _waiting;
    private bool _disposed;

    /// <summary>Creates a wheel whose slots are <paramref name="tick"/> apart (10 ms by default).</summary>
    public DeadlineWheel(TimeProvider time, TimeSpan? tick = null)
    {
        _time = time;
        _tick = tick ?? TimeSpan.FromMilliseconds(10);
        _startTimestamp = time.GetTimestamp();
        _timer = time.CreateTimer(
            static state => ((DeadlineWheel)state!).Turn(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>The number of pending deadlines.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _waiting;
        }
    }

    /// <summary>Schedules <paramref name="deadline"/> to expire after <paramref name="delay"/>.</summary>
    public void Add(Deadline deadline, TimeSpan delay)
    {
        lock (_lock)
        {
            Invariant.Check(!deadline.IsQueued);
            var now = NowTick();
            if (_waiting == 0)
                _currentTick = now;
            var dueAfter = _time.GetElapsedTime(_startTimestamp) + delay;
            deadline.DueTick = Math.Max(now + 1, (dueAfter.Ticks + _tick.Ticks - 1) / _tick.Ticks);
            Link(deadline);
            _waiting++;
            if (deadline.DueTick < _armedFor)
                Arm(deadline.DueTick);
        }
    }

    /// <summary>Cancels a deadline. Returns false if it has fired, is firing, or was never added.</summary>
    public bool Cancel(Deadline deadline)
    {
        lock (_lock)
        {
            if (!deadline.IsQueued)
                return false;
            Unlink(deadline);
            _waiting--;
            return true;
        }
    }

    /// <summary>Stops the timer. Pending deadlines never fire.</summary>
    public void Dispose()
    {
        lock (_lock)
            _disposed = true;
        _timer.Dispose();
    }

    private long NowTick() => _time.GetElapsedTime(_startTimestamp).Ticks / _tick.Ticks;

    private void Arm(long tick)
    {
        if (_disposed)
            return;
        _armedFor = tick;

        // Round up to whole milliseconds, because a timer that fires early would have to be rearmed.
        var wait = (tick * _tick) - _time.GetElapsedTime(_startTimestamp);
        _timer.Change(
            TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(wait.TotalMilliseconds))),
            Timeout.InfiniteTimeSpan
        );
    }

    private void Turn()
    {
        var expired = TakeExpired();
        while (expired is not null)
        {
            var next = expired.Next;
            expired.Next = null;
            expired.Expired();
            expired = next;
        }
    }

    private Deadline? TakeExpired()
    {
        Deadline? expired = null;
        lock (_lock)
        {
            if (_disposed)
                return null;
            var now = NowTick();
            var slotsToVisit = Math.Min(now - _currentTick, Slots);
            for (var i = 1; i <= slotsToVisit; i++)
                CollectDue(_slots[(_currentTick + i) % Slots], now, ref expired);
            _currentTick = now;
            _armedFor = long.MaxValue;
            if (_waiting > 0)
                Arm(NextDue());
        }

        return expired;
    }

    /// <summary>Returns the tick of the earliest deadline, at most one full rotation ahead.</summary>
    private long NextDue()
    {
        for (var tick = _currentTick + 1; tick < _currentTick + Slots; tick++)
        {
            for (var deadline = _slots[tick % Slots]; deadline is not null; deadline = deadline.Next)
            {
                if (deadline.DueTick == tick)
                    return tick;
            }
        }

        return _currentTick + Slots;
    }

    private void CollectDue(Deadline? deadline, long now, ref Deadline? expired)
    {
        while (deadline is not null)
        {
            var next = deadline.Next;
            if (deadline.DueTick <= now)
            {
                Unlink(deadline);
                _waiting--;
                deadline.Next = expired;
                expired = deadline;
            }

            deadline = next;
        }
    }

    private void Link(Deadline deadline)
    {
        ref var head = ref _slots[deadline.DueTick % Slots];
        deadline.Next = head;
        deadline.Previous = null;
        if (head is not null)
            head.Previous = deadline;
        head = deadline;
        deadline.IsQueued = true;
    }

    private void Unlink(Deadline deadline)
    {
        if (deadline.Previous is null)
            _slots[deadline.DueTick % Slots] = deadline.Next;
        else
            deadline.Previous.Next = deadline.Next;
        if (deadline.Next is not null)
            deadline.Next.Previous = deadline.Previous;
        deadline.Next = deadline.Previous = null;
        deadline.IsQueued = false;
    }
}
