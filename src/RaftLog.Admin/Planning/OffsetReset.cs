using RaftLog.Primitives;

namespace RaftLog.Admin.Planning;

/// <summary>
/// The planned reset of a group in one partition, and its effect. Deleted records count as neither skipped nor
/// repeated.
/// </summary>
/// <param name="Name">The partition.</param>
/// <param name="Log">The partition's readable offsets.</param>
/// <param name="From">The current position, or null if there is none.</param>
/// <param name="To">The offset to commit.</param>
internal sealed record OffsetReset(TopicPartition Name, LogRange Log, GroupOffset? From, long To)
{
    internal long Skipped => Math.Clamp(After - Before, 0, From?.Unfinished ?? long.MaxValue);

    internal long Repeated => Math.Max(0, Before - After) + Math.Min(Log.End - After, FinishedAbove);

    /// <summary>The records that a group without a position would have read from the earliest offset.</summary>
    internal long SkippedWithoutOffset => From is null ? After - Log.Start : 0;

    /// <summary>True if the counts are upper bounds, because finished records may lie on either side.</summary>
    internal bool IsUpperBound => FinishedAbove > 0 && After > Before && After < Log.End;

    private long Before => Log.Clamp(From?.Offset ?? To);

    private long After => Log.Clamp(To);

    private long FinishedAbove => Math.Max(0, Log.End - Before - From?.Unfinished ?? 0);

    /// <summary>Plans a reset to the readable offset that is nearest to <paramref name="wanted"/>.</summary>
    internal static OffsetReset Plan(TopicPartition name, LogRange log, GroupOffset? from, Int128 wanted) =>
        new(name, log, from, log.Clamp(wanted));

    /// <summary>
    /// Plans a reset to another group's offset, even if it is not readable. Without <paramref name="log"/>, the counts
    /// assume the shortest log that holds both offsets and the unfinished records.
    /// </summary>
    internal static OffsetReset Copy(TopicPartition name, LogRange? log, GroupOffset? from, long to) =>
        new(name, log ?? new(0, Math.Max(to, from is null ? 0 : from.Offset + (from.Unfinished ?? 0))), from, to);
}
