namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Models a partition of <c>__transaction_state</c>: only the newest leader commits, and committed records are never
/// lost. The simulated groups are unsuitable, because they are trimmed at random and may lose records to corruption.
/// </summary>
internal sealed class CoordinatorLog
{
    private List<(byte[] Key, byte[]? Value)> _records = [];
    private int _committed;

    internal Term Term { get; private set; }

    internal IReadOnlyList<(byte[] Key, byte[]? Value)> Records => _records;

    /// <summary>
    /// Starts a new term. Keeps all committed records and a random prefix of the rest, and compacts them.
    /// </summary>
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

    /// <summary>Commits the log up to the given record count. Returns false for a deposed leader.</summary>
    internal bool TryCommit(Term term, int count)
    {
        if (term != Term)
            return false;
        _committed = Math.Max(_committed, count);
        return true;
    }
}
