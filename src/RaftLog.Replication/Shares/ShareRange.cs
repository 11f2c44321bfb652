using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>A record's outcome in one share group. The numbers are stored.</summary>
public enum DeliveryStatus : byte
{
    /// <summary>The record still has to be delivered or acknowledged.</summary>
    Pending = 0,

    /// <summary>The record will not be delivered again.</summary>
    Finished = 1,

    /// <summary>A member rejected the record, and its dead letter is not committed yet.</summary>
    Rejected = 2,

    /// <summary>The record reached the delivery limit, and its dead letter is not committed yet.</summary>
    Exhausted = 3,

    /// <summary>Retention is about to delete the record, and its dead letter is not committed yet.</summary>
    Expired = 4,
}

/// <summary>The cause of a record's last failure. The numbers are stored.</summary>
public enum FailureCause : byte
{
    /// <summary>The record has not failed, or it failed below format level 7 on an earlier leader.</summary>
    None = 0,

    /// <summary>A member rejected the record.</summary>
    Rejected = 1,

    /// <summary>A member released the record.</summary>
    Released = 2,

    /// <summary>The member's lock expired.</summary>
    LockExpired = 3,

    /// <summary>The member's share session ended without an acknowledgement.</summary>
    Disconnected = 4,

    /// <summary>The record exceeded the topic's retention.</summary>
    RetentionExpired = 5,
}

/// <summary>Consecutive offsets with the same delivery state. Ranges are independent of batch boundaries.</summary>
/// <param name="First">The first offset.</param>
/// <param name="End">The exclusive end.</param>
public readonly record struct ShareRange(Offset First, Offset End)
{
    /// <summary>The outcome so far.</summary>
    public DeliveryStatus Status { get; init; }

    /// <summary>The number of deliveries, including the current delivery of a locked range.</summary>
    public short DeliveryCount { get; init; }

    /// <summary>
    /// The due time of a waiting range in Unix ms, or the expiry of a lock in ms of uptime; otherwise 0.
    /// </summary>
    public long DeadlineMs { get; init; }

    /// <summary>The cause of the last failure.</summary>
    public FailureCause Cause { get; init; }

    /// <summary>The member's explanation of the failure, or null. Kept only for a dead letter.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// The deliveries in <see cref="DeliveryCount"/> that another record's crash may have ended. Each lets one release
    /// go uncounted.
    /// </summary>
    public byte Credits { get; init; }

    /// <summary>The member that holds the lock, or null. Never stored.</summary>
    public string? Member { get; init; }

    /// <summary>The suspicion under which the lock was granted. Never stored.</summary>
    public Suspicion Suspicion { get; init; }

    /// <summary>The timestamp of a locked range's batch; not positive if unknown. Never stored.</summary>
    public long TimestampMs { get; init; }

    /// <summary>The number of members that closed their session without acknowledging. Never stored.</summary>
    public byte Closes { get; init; }

    /// <summary>The number of offsets.</summary>
    public long Count => End - First;

    /// <summary>
    /// Returns the part between two offsets. Its <see cref="Count"/> is not positive if there is none.
    /// </summary>
    internal ShareRange Clip(Offset first, Offset end) =>
        this with
        {
            First = Offset.Max(First, first),
            End = Offset.Min(End, end),
        };

    /// <summary>Returns at most the first <paramref name="count"/> offsets.</summary>
    internal ShareRange Take(long count) => this with { End = First + Math.Min(count, Count) };

    /// <summary>True if <paramref name="next"/> follows directly and has the same state.</summary>
    internal bool IsContinuedBy(in ShareRange next) => next == this with { First = End, End = next.End };

    /// <summary>Appends this range to a list, or extends the list's last range.</summary>
    internal void AppendTo(List<ShareRange> ranges)
    {
        if (ranges is [.., var last] && last.IsContinuedBy(this))
            ranges[^1] = last with { End = End };
        else
            ranges.Add(this);
    }
}
