namespace RaftLog.Client.Consuming;

/// <summary>Finds how far a partition is done while its records are finished in any order. Thread-safe; allocates only to grow.</summary>
internal sealed class OffsetTracker
{
    /// <summary>
    /// How many records of a partition are begun while the first of them is not done. They all come again after a restart. All lanes together hold fewer, so
    /// only a record that is stuck keeps the others waiting.
    /// </summary>
    internal const int UnfinishedMax = 100_000;

    private readonly Lock _gate = new();

    /// <summary>A ring of the offsets from the lowest that is not finished on, in order. One that is finished stands as its complement, below zero.</summary>
    private long[] _offsets = new long[16];
    private int _first;
    private int _count;
    private Action? _whenRoom;

    internal bool IsEmpty
    {
        get
        {
            lock (_gate) return _count == 0;
        }
    }

    /// <summary>True from a <see cref="TryBegin"/> that failed until there is room.</summary>
    internal bool IsFull
    {
        get
        {
            lock (_gate) return _whenRoom is not null;
        }
    }

    /// <summary>A record was handed out; its offset is above all earlier ones.</summary>
    internal void Begin(long offset)
    {
        lock (_gate) Add(offset);
    }

    /// <summary>As <see cref="Begin"/>, unless there are <see cref="UnfinishedMax"/> already.</summary>
    /// <param name="offset">The record's.</param>
    /// <param name="whenRoom">Called once when there is room again, if there is none now.</param>
    /// <param name="alone">True to fail while there is any.</param>
    internal bool TryBegin(long offset, Action whenRoom, bool alone = false)
    {
        lock (_gate)
        {
            if (_count < (alone ? 1 : UnfinishedMax)) Add(offset);
            else _whenRoom = whenRoom;
            return _whenRoom is null;
        }
    }

    /// <summary>A record is done.</summary>
    /// <param name="offset">The record's.</param>
    /// <param name="next">The lowest offset that is not done; the one behind the record when there is none.</param>
    /// <returns>True when that has moved.</returns>
    internal bool Finish(long offset, out long next)
    {
        next = -1;
        Action? whenRoom;
        lock (_gate)
        {
            var at = Find(offset);
            if (at < 0) return false;
            _offsets[Slot(at)] = ~offset;
            if (at > 0) return false;
            while (_count > 0 && _offsets[_first] < 0)
            {
                next = ~_offsets[_first] + 1;
                _first = Slot(1);
                _count--;
            }

            (whenRoom, _whenRoom) = (_whenRoom, null);
        }

        whenRoom?.Invoke();
        return true;
    }

    /// <summary>Where an unfinished offset stands; -1 when it is finished already, or was never handed out.</summary>
    private int Find(long offset)
    {
        var (low, high) = (0, _count - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var found = _offsets[Slot(middle)];
            if (found == offset) return middle;
            if ((found < 0 ? ~found : found) < offset) low = middle + 1;
            else high = middle - 1;
        }

        return -1;
    }

    private void Add(long offset)
    {
        if (_count == _offsets.Length) Grow();
        _offsets[Slot(_count++)] = offset;
    }

    private int Slot(int index) => (_first + index) % _offsets.Length;

    private void Grow()
    {
        var larger = new long[_offsets.Length * 2];
        for (var i = 0; i < _count; i++) larger[i] = _offsets[Slot(i)];
        (_offsets, _first) = (larger, 0);
    }
}
