using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// The offsets at which groups repeat records after a recovery (ADR 0044). Retention stops before them, because it
/// would send such a group to <c>auto.offset.reset</c>. Used only on the pump.
/// </summary>
internal sealed class ReplayHolds
{
    private const long DurationMs = 3_600_000;

    private readonly Dictionary<Offset, (Offset End, long UntilMs)> _holds = [];

    /// <summary>A repeated call does not extend a hold, so a stalled group cannot stop retention.</summary>
    /// <param name="from">The group's offset.</param>
    /// <param name="end">The end of the log. The hold ends when later records expire, which bounds its size.</param>
    /// <param name="nowMs">The current time.</param>
    internal void Add(Offset from, Offset end, long nowMs) => _holds.TryAdd(from, (end, nowMs + DurationMs));

    /// <summary>Returns the offset up to which retention may delete, and forgets the holds that have ended.</summary>
    internal Offset Limit(Offset expiredEnd, long nowMs)
    {
        var limit = expiredEnd;
        foreach (var (from, (end, untilMs)) in _holds)
        {
            if (expiredEnd > end || nowMs >= untilMs)
                _holds.Remove(from);
            else
                limit = Offset.Min(limit, from);
        }

        return limit;
    }
}
