namespace RaftLog.Chaos.Groups;

/// <summary>The kind of operation or result in a group's history.</summary>
internal enum GroupEventKind
{
    /// <summary>The member was assigned the partition.</summary>
    Assigned,

    /// <summary>The records of offsets <c>From</c> (inclusive) to <c>To</c> (exclusive) reached the member.</summary>
    Delivered,

    /// <summary>The member is about to commit offset <c>To</c>.</summary>
    Committing,

    /// <summary>The member's commit of offset <c>To</c> was acknowledged.</summary>
    Committed,

    /// <summary>An observer is about to fetch the committed offset.</summary>
    Asked,

    /// <summary>The observer received offset <c>To</c>; -1 if no offset is committed.</summary>
    Told,
}

/// <summary>An event for one partition in a group's history.</summary>
/// <param name="At">The time in nanoseconds on the monotonic clock, which all processes share.</param>
/// <param name="Kind">The event kind.</param>
/// <param name="Actor">The member or observer; unique within the run, even across restarts.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="From">The first offset, if applicable.</param>
/// <param name="To">The commit offset, or the exclusive end of the delivered range.</param>
internal readonly record struct GroupEvent(long At, GroupEventKind Kind, int Actor, int Partition, long From, long To);
