namespace RaftLog.Replication.Shares;

/// <summary>
/// Decides which deliveries use up an attempt (ADR 0034). The rules take a locked range and return it unlocked. A
/// result whose delivery count is at the limit has no attempt left.
/// </summary>
/// <remarks>
/// A disconnect or an expired lock ends all of a member's deliveries, and does not show which record caused it. Such a
/// delivery counts only provisionally, unless the record was isolated.
/// </remarks>
internal static class AttemptRules
{
    /// <summary>
    /// The orderly closes that a record is spared. They need a limit, because a Java worker also closes its session
    /// when a record makes it throw.
    /// </summary>
    internal const int FreeClosesMax = 10;

    /// <summary>A single crash, such as a killed process, does not slow down the redeliveries.</summary>
    private const int CreditsBeforeIsolation = 2;

    /// <summary>Returns the suspicion for the next delivery of an unlocked range.</summary>
    internal static Suspicion SuspicionOf(in ShareRange range, int limit)
    {
        if (range.Closes >= FreeClosesMax)
            return Suspicion.Isolated;
        if (range.Cause is not (FailureCause.LockExpired or FailureCause.Disconnected))
            return Suspicion.None;
        return range.Credits >= CreditsBeforeIsolation || range.DeliveryCount + 1 >= limit
            ? Suspicion.Isolated
            : Suspicion.Suspect;
    }

    /// <summary>The member has not tried the records.</summary>
    internal static ShareRange Untried(in ShareRange locked) => Unlocked(locked, locked.DeliveryCount - 1);

    /// <summary>The member has tried the records and survived, so their earlier crashes were a neighbour's.</summary>
    internal static ShareRange Released(in ShareRange locked) =>
        (locked.Credits > 0 ? Untried(locked) : Unlocked(locked, locked.DeliveryCount)) with
        {
            Cause = FailureCause.Released,
            Credits = (byte)Math.Max(0, locked.Credits - 1),
            Closes = 0,
        };

    /// <summary>The member has lost the locks.</summary>
    internal static ShareRange Lost(in ShareRange locked, FailureCause cause, int limit)
    {
        var counted = Unlocked(locked, locked.DeliveryCount) with { Cause = cause };
        if (locked.Suspicion == Suspicion.Isolated)
            return counted;
        return locked.DeliveryCount < limit
            ? counted with
            {
                Credits = (byte)(locked.Credits + 1),
            }
            : counted with
            {
                DeliveryCount = (short)(limit - 1),
            };
    }

    /// <summary>Returns the range without the fields of its lock.</summary>
    internal static ShareRange Unlocked(in ShareRange locked, int deliveryCount) =>
        locked with
        {
            DeliveryCount = (short)deliveryCount,
            DeadlineMs = 0,
            Member = null,
            Suspicion = Suspicion.None,
            TimestampMs = 0,
        };
}
