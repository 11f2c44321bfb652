using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The history of configurations in the log. The newest takes effect as soon as it is appended, committed or not (Raft
/// §6), and is rolled back if its entry is truncated.
/// </summary>
internal sealed class Membership
{
    private readonly List<(LogIndex Index, RaftConfiguration Configuration)> _history = [];

    public Membership(
        LogIndex boundary,
        RaftConfiguration configuration,
        IReadOnlyList<(LogIndex Index, RaftConfiguration Configuration)> later
    )
    {
        _history.Add((boundary, configuration));
        foreach (var (index, next) in later)
        {
            Invariant.Check(index > CurrentIndex);
            _history.Add((index, next));
        }
    }

    public RaftConfiguration Current => _history[^1].Configuration;

    public LogIndex CurrentIndex => _history[^1].Index;

    /// <summary>The newest configuration known to be committed.</summary>
    public RaftConfiguration LastCommitted => _history[0].Configuration;

    /// <summary>The log index of <c>LastCommitted</c>.</summary>
    public LogIndex LastCommittedIndex => _history[0].Index;

    public bool IsVoter(Member member) => Current.IsVoter(member);

    /// <summary>
    /// True if the member is a voter in the last committed configuration or any later one. A voter whose removal is
    /// uncommitted still campaigns, without counting its own vote, because it may be the only replica that has the new
    /// configuration (thesis §4.2.2).
    /// </summary>
    public bool IsEligibleCandidate(Member member)
    {
        foreach (var (_, configuration) in _history)
        {
            if (configuration.IsVoter(member))
                return true;
        }

        return false;
    }

    public void Append(LogIndex index, RaftConfiguration configuration)
    {
        Invariant.Check(index > CurrentIndex);
        _history.Add((index, configuration));
    }

    /// <summary>
    /// Rolls back configurations at or after <paramref name="from"/>. Returns true if the active configuration changed.
    /// </summary>
    public bool Truncate(LogIndex from)
    {
        var before = _history.Count;
        while (_history.Count > 1 && _history[^1].Index >= from)
            _history.RemoveAt(_history.Count - 1);
        return _history.Count != before;
    }

    /// <summary>Discards configurations that a committed configuration has superseded.</summary>
    public void Committed(LogIndex commit)
    {
        while (_history.Count > 1 && _history[1].Index <= commit)
            _history.RemoveAt(0);
    }

    public void Reset(LogIndex index, RaftConfiguration configuration)
    {
        _history.Clear();
        _history.Add((index, configuration));
    }
}
