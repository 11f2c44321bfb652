namespace RaftLog.Client.Consuming;

/// <summary>
/// Tracks a partition's committable offset while records finish out of order. Thread-safe; allocates only to grow.
/// </summary>
internal sealed class OffsetTracker
{
    /// <summary>
    /// The maximum number of records dispatched since a partition's first unfinished record. All of them are
    /// redelivered after a crash. The limit exceeds the capacity of a partition's queue, so only a slow record or key
    /// reaches it.
    /// </summary>
    internal const int UnfinishedMax = 100_000;

    /// <summary>
    /// A full tracker reports room only at this count, so that a fetch is not repeated for each record.
    /// </summary>
    private const int ResumeCount = UnfinishedMax * 9 / 10;

    private readonly Lock _gate = new();

    /// <summary>
    /// A sorted ring buffer of offsets, starting at the lowest unfinished one. Finished offsets are stored as their
    /// (negative) bitwise complement. Its length is a power of two.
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
    internal bool TryBegin(long offset, Action onCapacity)
    {
        lock (_gate)
        {
            if (_count < UnfinishedMax && _onCapacity is null)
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
        Action? onCapacity = null;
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

            if (_count <= ResumeCount)
                (onCapacity, _onCapacity) = (_onCapacity, null);
        }

        onCapacity?.Invoke();
        return true;
    }

    /// <summary>Returns the index of an unfinished offset, or -1 if it is finished or was never delivered.</summary>
    private int Find(long offset)
    {
        // Offsets rise by at least one, and mostly by exactly one.
        var (low, high) = (0, (int)Math.Clamp(offset - _offsets[_first], -1, _count - 1));
        if (high >= 0 && _offsets[Slot(high)] == offset)
            return high;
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

    private int Slot(int index) => (_first + index) & (_offsets.Length - 1);

    private void Grow()
    {
        var larger = new long[_offsets.Length * 2];
        for (var i = 0; i < _count; i++)
            larger[i] = _offsets[Slot(i)];
        (_offsets, _first) = (larger, 0);
    }
}
