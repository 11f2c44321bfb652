namespace RaftLog.Client.Consuming;

/// <summary>
/// Tracks a partition's committable offset while records finish out of order. Thread-safe; allocates only to grow.
/// </summary>
internal sealed class OffsetTracker
{
    /// <summary>
    /// The maximum number of records dispatched since a partition's first unfinished record. All of them are
    /// redelivered after a restart. The limit exceeds the total capacity of the worker queues, so only a stuck
    /// record reaches it.
    /// </summary>
    internal const int UnfinishedMax = 100_000;

    private readonly Lock _gate = new();

    /// <summary>
    /// A sorted ring buffer of offsets, starting at the lowest unfinished one. Finished offsets are stored as their
    /// (negative) bitwise complement.
    /// </summary>
    private long[] _offsets = new long[16];
    private int _first;
    private int _count;
    private Action? _onCapacity;

    internal bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _count == 0;
        }
    }

    /// <summary>True after <see cref="TryBegin"/> has failed, until the tracker has room again.</summary>
    internal bool IsFull
    {
        get
        {
            lock (_gate)
                return _onCapacity is not null;
        }
    }

    /// <summary>Tracks a delivered record. Offsets must be increasing.</summary>
    internal void Begin(long offset)
    {
        lock (_gate)
            Add(offset);
    }

    /// <summary>
    /// Like <see cref="Begin"/>, but fails if <see cref="UnfinishedMax"/> records are already tracked.
    /// </summary>
    /// <param name="offset">The record's offset.</param>
    /// <param name="onCapacity">If this call fails, invoked once when there is room again.</param>
    /// <param name="alone">True to fail if any record is unfinished.</param>
    internal bool TryBegin(long offset, Action onCapacity, bool alone = false)
    {
        lock (_gate)
        {
            if (_count < (alone ? 1 : UnfinishedMax))
                Add(offset);
            else
                _onCapacity = onCapacity;
            return _onCapacity is null;
        }
    }

    /// <summary>Marks a record as finished.</summary>
    /// <param name="offset">The record's offset.</param>
    /// <param name="next">The new committable offset, which follows the contiguous run of finished records.</param>
    /// <returns>True if the committable offset advanced.</returns>
    internal bool Finish(long offset, out long next)
    {
        next = -1;
        Action? onCapacity;
        lock (_gate)
        {
            var at = Find(offset);
            if (at < 0)
                return false;
            _offsets[Slot(at)] = ~offset;
            if (at > 0)
                return false;
            while (_count > 0 && _offsets[_first] < 0)
            {
                next = ~_offsets[_first] + 1;
                _first = Slot(1);
                _count--;
            }

            (onCapacity, _onCapacity) = (_onCapacity, null);
        }

        onCapacity?.Invoke();
        return true;
    }

    /// <summary>Returns the index of an unfinished offset, or -1 if it is finished or was never delivered.</summary>
    private int Find(long offset)
    {
        var (low, high) = (0, _count - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var found = _offsets[Slot(middle)];
            if (found == offset)
                return middle;
            if ((found < 0 ? ~found : found) < offset)
                low = middle + 1;
            else
                high = middle - 1;
        }

        return -1;
    }

    private void Add(long offset)
    {
        if (_count == _offsets.Length)
            Grow();
        _offsets[Slot(_count++)] = offset;
    }

    private int Slot(int index) => (_first + index) % _offsets.Length;

    private void Grow()
    {
        var larger = new long[_offsets.Length * 2];
        for (var i = 0; i < _count; i++)
            larger[i] = _offsets[Slot(i)];
        (_offsets, _first) = (larger, 0);
    }
}
