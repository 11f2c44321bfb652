namespace RaftLog.Client.Reading;

/// <summary>
/// The leader epochs of the records that a consumer has last read from a partition. A broker compares them with its
/// log, and so detects that those records were truncated (KIP-320). Thread-safe.
/// </summary>
internal sealed class LeaderEpochs
{
    internal const int Unknown = -1;
    private const int EpochsMax = 64;

    private readonly Lock _gate = new();

    /// <summary>Each epoch with the first offset that was read in it, in offset order.</summary>
    private readonly List<(int Epoch, long Start)> _epochs = [];
    private long _end;
    private (int Epoch, long Offset) _committed = (Unknown, -1);

    /// <summary>
    /// Notes the epoch that was committed with an offset. Unlike an epoch that was read, it may have no record: after a
    /// seek, other clients commit the leader's current epoch.
    /// </summary>
    internal void AddCommitted(int epoch, long offset)
    {
        lock (_gate)
            _committed = (epoch, offset);
    }

    /// <summary>Notes the epoch of an offset range, and forgets all later offsets.</summary>
    internal void Add(int epoch, long start, long end)
    {
        lock (_gate)
        {
            if (start > _end)
                _epochs.Clear();
            while (_epochs.Count > 0 && _epochs[^1].Start >= start)
                _epochs.RemoveAt(_epochs.Count - 1);
            if (_epochs.Count == 0 || _epochs[^1].Epoch != epoch)
                _epochs.Add((epoch, start));
            if (_epochs.Count > EpochsMax)
                _epochs.RemoveAt(0);
            _end = end;
        }
    }

    /// <summary>Returns the epoch of the record before an offset, or <see cref="Unknown"/>.</summary>
    internal int Before(long offset)
    {
        lock (_gate)
        {
            var index = _epochs.Count - 1;
            while (index >= 0 && _epochs[index].Start >= offset)
                index--;
            return index >= 0 && offset <= _end ? _epochs[index].Epoch
                : offset == _committed.Offset ? _committed.Epoch
                : Unknown;
        }
    }

    /// <summary>
    /// Returns the first offset at which the leader's log can differ from the records that were read.
    /// </summary>
    /// <param name="epoch">The leader's last epoch that is not above the consumer's.</param>
    /// <param name="endOffset">The end of that epoch in the leader's log.</param>
    internal long FindDivergence(int epoch, long endOffset)
    {
        lock (_gate)
            return _epochs.Where(each => each.Epoch > epoch).Select(static each => each.Start).Append(endOffset).Min();
    }

    internal void Clear()
    {
        lock (_gate)
        {
            _epochs.Clear();
            _committed = (Unknown, -1);
        }
    }
}
