namespace RaftLog.Coordination;

/// <summary>When something is decided, on both of the broker's clocks.</summary>
/// <param name="UnixMs">Milliseconds since 1970: what is written into records and compared across brokers. May jump.</param>
/// <param name="UptimeMs">Milliseconds of a clock that never jumps: what timers run on.</param>
public readonly record struct Moment(long UnixMs, long UptimeMs)
{
    /// <summary>False after the first clock has jumped against the second: nothing is deleted for its age then.</summary>
    public bool IsDateTrusted { get; init; } = true;
}
