namespace RaftLog.Simulator.Claims;

/// <summary>
/// What was committed until a leader said that it may be gone. A learner that has not heard of this leader may still
/// commit it, by messages that were long on their way, and nothing else in its place.
/// </summary>
internal sealed class LostHistory
{
    private readonly List<(Term Leader, LogIndex Kept, CommittedEntryDigest[] Lost)> _losses = [];

    internal void Lose(Term leader, LogIndex kept, ReadOnlySpan<CommittedEntryDigest> lost) =>
        _losses.Add((leader, kept, lost.ToArray()));

    /// <summary>
    /// True where a replica of this term goes by a history that is gone by now. What that has at the index is then in
    /// <paramref name="ghost"/>, or nothing when it ended before.
    /// </summary>
    internal bool IsGone(Term term, LogIndex index, out CommittedEntryDigest? ghost)
    {
        ghost = null;
        foreach (var (leader, kept, lost) in _losses)
        {
            if (leader <= term || index <= kept)
                continue;
            var at = (int)(index - kept) - 1;
            if (at < lost.Length)
                ghost = lost[at];
            return true;
        }

        return false;
    }
}
