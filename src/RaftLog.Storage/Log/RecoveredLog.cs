using RaftLog.Storage.Log.Recovery;

namespace RaftLog.Storage.Log;

/// <summary>The result of opening and recovering a log.</summary>
public sealed record RecoveredLog
{
    /// <summary>
    /// The log. If <see cref="Outcome"/> is corrupt, only <see cref="PartitionLog.ResetTo"/> is allowed.
    /// </summary>
    public required PartitionLog Log { get; init; }

    /// <summary>Whether the log was clean, had a torn tail, or is corrupt.</summary>
    public required RecoveryOutcome Outcome { get; init; }

    /// <summary>
    /// True if segment files exist, even empty ones. A segment's name and header are durable before its first entry is
    /// written.
    /// </summary>
    public required bool HasSegments { get; init; }

    /// <summary>The size of the truncated torn tail.</summary>
    public long BytesTruncated { get; init; }

    /// <summary>The corruption, if <see cref="Outcome"/> is corrupt.</summary>
    public LogCorruption? Corruption { get; init; }

    /// <summary>The corrupt ranges that recovery skipped; empty unless the tolerance allows them.</summary>
    public IReadOnlyList<LogCorruption> SkippedRanges { get; init; } = [];

    /// <summary>True if a lost tail was truncated. The replica may have acknowledged the lost entries.</summary>
    public bool HasDiscardedTail { get; init; }

    /// <summary>
    /// True if corruption may have hidden the latest configuration from <see cref="Configurations"/>.
    /// </summary>
    public bool MayHideConfiguration { get; init; }

    /// <summary>A read error that may hide the latest configuration, which a later open may then find.</summary>
    public LogCorruption? UnreadableConfiguration { get; init; }

    /// <summary>
    /// The first skipped range that may hide the start of a term, so that the log's terms within it may be wrong.
    /// </summary>
    public LogCorruption? RangeHidingTerm { get; init; }

    /// <summary>
    /// The configurations in and after the latest snapshot, by ascending index. The last is in force; a truncation may
    /// revert to the previous one. Empty if the group still has its initial configuration, and may be empty if the log
    /// is corrupt.
    /// </summary>
    public IReadOnlyList<ConfigurationEntry> Configurations { get; init; } = [];

    /// <summary>
    /// The newest readable snapshot, which initialises the state machine; null to start with an empty state.
    /// </summary>
    public LogSnapshot? LatestSnapshot { get; init; }

    /// <summary>Combines the findings of a recovery with the log that was built from them.</summary>
    internal static RecoveredLog Of(PartitionLog log, LogRecovery found) =>
        new()
        {
            HasSegments = found.Segments.Count > 0,
            Log = log,
            Outcome =
                found.Corruption is not null ? RecoveryOutcome.Corrupt
                : found.BytesTruncated > 0 ? RecoveryOutcome.TornTail
                : RecoveryOutcome.Clean,
            BytesTruncated = found.BytesTruncated,
            Corruption = found.Corruption,
            SkippedRanges = found.SkippedRanges,
            HasDiscardedTail = found.HasDiscardedTail,
            MayHideConfiguration = found.MayHideConfiguration,
            UnreadableConfiguration = found.UnreadableConfiguration,
            RangeHidingTerm = found.RangeHidingTerm,
            Configurations = found.HasReadConfigurations ? found.Configurations : [],
            LatestSnapshot = found.LatestSnapshot,
        };
}
