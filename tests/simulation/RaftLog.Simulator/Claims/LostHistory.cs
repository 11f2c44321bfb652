namespace RaftLog.Simulator.Claims;

/// <summary>
/// Committed entries that were dropped when a leader reported data loss. A learner that does not know this leader yet
/// may still commit them through delayed messages, but must not commit different entries at those indexes.
/// </summary>
internal sealed class LostHistory
{
    private readonly List<(Term Leader, LogIndex Kept, CommittedEntryDigest[] Lost)> _losses = [];

    internal void Lose(Term leader, LogIndex kept, ReadOnlySpan<CommittedEntryDigest> lost) =>
        _losses.Add((leader, kept, lost.ToArray()));

    /// <summary>
    /// True if a replica in this term follows a lost history at the index. Then <paramref name="ghost"/> is that
    /// history's entry, or null if the history ended earlier.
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
