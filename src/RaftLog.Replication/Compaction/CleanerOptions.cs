namespace RaftLog.Replication.Compaction;

/// <summary>What a broker spends on compaction. Nothing here has a say in which records stay.</summary>
public sealed record CleanerOptions
{
    /// <summary>How often leaders look whether there is something to compact; at most every <see cref="ReplicationOptions.CareInterval"/>.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The most memory for keys, in bytes; a key takes 23. More keys take more passes.</summary>
    public int KeyMapBytes { get; init; } = 128 << 20;

    /// <summary>The most bytes that are read and written in a second, together; above 0.</summary>
    public double BytesPerSecond { get; init; } = double.MaxValue;

    /// <summary>How many bytes are read, about, before others get the I/O thread.</summary>
    public int StepBytes { get; init; } = 4 << 20;

    /// <summary>True while this broker neither orders nor carries out any compaction.</summary>
    public bool IsPaused { get; init; }
}
