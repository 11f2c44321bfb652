namespace RaftLog.Coordination;

/// <summary>The time of a decision, on both the wall clock and the monotonic clock.</summary>
/// <param name="UnixMs">
/// Wall-clock time in Unix ms, which is written to records and compared across brokers. May jump.
/// </param>
/// <param name="UptimeMs">Monotonic time in ms, used for timers.</param>
public readonly record struct DecisionTime(long UnixMs, long UptimeMs)
{
    /// <summary>
    /// False after the wall clock has jumped relative to the monotonic clock. Age-based expiry is then suspended.
    /// </summary>
    public bool IsDateTrusted { get; init; } = true;
}
