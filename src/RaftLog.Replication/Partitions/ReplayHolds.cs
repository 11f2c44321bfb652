using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// The offsets of the groups that repeat records after a recovery (ADR 0044). Retention stops before them, because it
/// would send such a group to <c>auto.offset.reset</c>. Used only on the pump.
/// </summary>
public sealed class ReplayHolds
{
    /// <summary>The time for which retention waits for a group.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromHours(1);

    private readonly Dictionary<string, Hold> _holds = [];

    /// <summary>Later calls do not extend a group's hold, so a stalled group cannot stop retention.</summary>
    /// <param name="group">The group's id.</param>
    /// <param name="offset">Its committed offset.</param>
    /// <param name="nowMs">The current time.</param>
    internal void Set(string group, Offset offset, long nowMs) =>
        _holds[group] = _holds.TryGetValue(group, out var hold)
            ? hold with
            {
                Offset = offset,
            }
            : new(offset, nowMs + (long)Duration.TotalMilliseconds);

    /// <summary>Returns the offset up to which retention may delete, and forgets the holds that have ended.</summary>
    internal Offset Limit(Offset expiredEnd, Offset logEnd, long nowMs)
    {
        var limit = expiredEnd;
        foreach (var (group, hold) in _holds)
        {
            hold.Backlog ??= logEnd.Value - hold.Offset.Value;
            if (nowMs >= hold.UntilMs)
                _holds.Remove(group);
            else if (expiredEnd.Value - hold.Offset.Value <= hold.Backlog)
                limit = Offset.Min(limit, hold.Offset);
        }

        return limit;
    }

    private sealed record Hold(Offset Offset, long UntilMs)
    {
        /// <summary>
        /// The group's lag at the leader's first check; a follower's log may be incomplete. No more expired records are
        /// kept for it.
        /// </summary>
        internal long? Backlog { get; set; }
    }
}
