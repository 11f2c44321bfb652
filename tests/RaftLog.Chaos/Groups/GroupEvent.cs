namespace RaftLog.Chaos.Groups;

/// <summary>The kind of operation or result in a group's history.</summary>
internal enum GroupEventKind
{
    /// <summary>The member was given the partition.</summary>
    Assigned,

    /// <summary>The records of offsets <c>From</c> (inclusive) to <c>To</c> (exclusive) reached the member.</summary>
    Delivered,

    /// <summary>The member is about to commit the position <c>To</c>.</summary>
    Committing,

    /// <summary>Its commit of the position <c>To</c> was acknowledged.</summary>
    Committed,

    /// <summary>An observer is about to ask for the committed position.</summary>
    Asked,

    /// <summary>It was told <c>To</c>; -1 when nothing is committed.</summary>
    Told,
}

/// <summary>Something that happened, to one partition, at one moment.</summary>
/// <param name="At">When, in nanoseconds of the machine's monotonic clock, which all processes read alike.</param>
/// <param name="Kind">What.</param>
/// <param name="Actor">The member or observer; unique over the run, also over restarts.</param>
/// <param name="Partition">Of which partition.</param>
/// <param name="From">First offset, where there is one.</param>
/// <param name="To">Position, or end of what was delivered (exclusive).</param>
internal readonly record struct GroupEvent(long At, GroupEventKind Kind, int Actor, int Partition, long From, long To);
