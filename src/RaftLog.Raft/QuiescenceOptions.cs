namespace RaftLog.Raft;

/// <summary>Settings for <see cref="QuiescedGroups"/>. Times are in ticks.</summary>
public sealed record QuiescenceOptions
{
    /// <summary>
    /// The heartbeat timeout after which a broker is considered dead. Must be at least the election timeout, so that
    /// leader stickiness (withholding votes after recent leader contact) has expired by the time a quiesced follower
    /// campaigns.
    /// </summary>
    public int TimeoutTicks { get; init; } = 12;

    /// <summary>The maximum random delay before each follower of a dead broker campaigns.</summary>
    public int JitterTicks { get; init; } = 12;

    /// <summary>The number of consecutive digest mismatches that wakes the affected groups; at least 1.</summary>
    public int MismatchesMax { get; init; } = 3;

    /// <summary>
    /// The number of followers that a persistent digest mismatch wakes at first; at least 1. Each time the mismatch
    /// persists again, twice as many of the next followers wake.
    /// </summary>
    public int MismatchWakes { get; init; } = int.MaxValue;

    /// <summary>Validates the options.</summary>
    /// <exception cref="ArgumentException">A value is out of range; the message gives the limit.</exception>
    public void Validate()
    {
        if (TimeoutTicks < 1)
            throw new ArgumentException("The value must be at least 1 tick.", nameof(TimeoutTicks));
        if (JitterTicks is < 0 or > 1_000_000)
            throw new ArgumentException("0 to 1,000,000 ticks.", nameof(JitterTicks));
        if (MismatchesMax < 1)
            throw new ArgumentException("The value must be at least 1.", nameof(MismatchesMax));
        if (MismatchWakes < 1)
            throw new ArgumentException("The value must be at least 1.", nameof(MismatchWakes));
    }
}
