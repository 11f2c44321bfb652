namespace RaftLog.Replication;

/// <summary>A broker's resource limits for compaction. They do not affect which records are kept.</summary>
public sealed record CleanerOptions
{
    /// <summary>
    /// The interval at which leaders check for compaction work; effectively at least
    /// <see cref="ReplicationOptions.MaintenanceInterval"/>.
    /// </summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The maximum size of the key map, in bytes. Each key takes 23 bytes; keys that do not fit need further passes.
    /// </summary>
    public int KeyMapBytes { get; init; } = 128 << 20;

    /// <summary>The combined read and write rate limit; must be positive.</summary>
    public double BytesPerSecond { get; init; } = double.MaxValue;

    /// <summary>The approximate number of bytes to read before yielding the I/O thread.</summary>
    public int StepBytes { get; init; } = 4 << 20;

    /// <summary>If true, this broker neither proposes nor runs compaction.</summary>
    public bool IsPaused { get; init; }
}
