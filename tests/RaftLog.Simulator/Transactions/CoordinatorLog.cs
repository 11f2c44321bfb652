namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Stands for a partition of <c>__transaction_state</c>: only its newest leader commits, and what is committed stays.
/// The run's own groups would not do, since they are trimmed at random and may lose records to rot.
/// </summary>
internal sealed class CoordinatorLog
{
    private List<(byte[] Key, byte[]? Value)> _records = [];
    private int _committed;

    internal Term Term { get; private set; }

    internal IReadOnlyList<(byte[] Key, byte[]? Value)> Records => _records;

    /// <summary>The next leader has all that is committed, and any part of the rest. It finds that compacted.</summary>
    internal void Elect(World world)
    {
        Term = new Term(Term.Value + 1);
        var kept = _committed + world.Random.Next(_records.Count - _committed + 1);
        _records = [.. _records.Take(kept).Reverse().DistinctBy(static record => Convert.ToHexString(record.Key))];
        _committed = _records.Count;
    }

    internal void Append(Term term, (byte[] Key, byte[]? Value) record)
    {
        if (term == Term)
            _records.Add(record);
    }

    /// <summary>Commits the first so many records; false for a leader that was deposed.</summary>
    internal bool TryCommit(Term term, int count)
    {
        if (term != Term)
            return false;
        _committed = Math.Max(_committed, count);
        return true;
    }
}
