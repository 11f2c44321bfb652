using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>
/// A request to reset a consumer group's offsets in one topic. Offsets are clamped to each partition's start and end.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="To">The kind of target.</param>
/// <param name="Value">
/// For time: Unix milliseconds. For offset: the offset. For shift: the number of records to skip, or to rewind if
/// negative.
/// </param>
/// <param name="Partitions">The partitions to reset; all if omitted.</param>
/// <param name="DryRun">True to only preview the result.</param>
/// <param name="Plan">
/// For plan, instead of partitions: the partitions from a dry run's response. These offsets apply even if the topic has
/// grown.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record OffsetMove(
    string Topic,
    OffsetResetTarget To,
    Int64Text? Value = null,
    IReadOnlyList<int>? Partitions = null,
    bool DryRun = false,
    IReadOnlyList<PlannedOffset>? Plan = null
);

/// <summary>The planned offset change for one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Before">
/// The expected committed offset. If the actual offset is neither this nor the new offset, nothing is reset.
/// </param>
/// <param name="After">The new committed offset.</param>
internal sealed record PlannedOffset(int Partition, Int64Text? Before, Int64Text After);

/// <summary>The kind of target for an offset reset.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<OffsetResetTarget>))]
internal enum OffsetResetTarget
{
    Start,
    End,
    Time,
    Offset,
    Shift,
    Plan,
}

/// <summary>The result or preview of an offset reset.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Obstacle">After a dry run, the reason that the reset would currently be rejected, if any.</param>
/// <param name="Partitions">The effect on each partition.</param>
/// <param name="Warning">Set if a reset by time passes over records without a timestamp.</param>
internal sealed record MoveEffect(
    bool IsApplied,
    string? Obstacle,
    IReadOnlyList<MovedOffset> Partitions,
    string? Warning = null
);

/// <summary>The effect of an offset reset on one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Before">The committed offset before the reset.</param>
/// <param name="After">The committed offset after the reset.</param>
/// <param name="StartOffset">The first offset that can be read.</param>
/// <param name="EndOffset">The high watermark.</param>
/// <param name="LagBefore">The lag before the reset.</param>
/// <param name="LagAfter">The lag after the reset.</param>
/// <param name="Skipped">The number of unread records that the group will skip.</param>
/// <param name="Repeated">The number of records that the group will read again.</param>
/// <param name="IsUpperBound">
/// True if both counts are upper bounds, because a share group's finished records may lie on either side of the new
/// offset.
/// </param>
internal sealed record MovedOffset(
    int Partition,
    Int64Text? Before,
    Int64Text After,
    Int64Text StartOffset,
    Int64Text EndOffset,
    long? LagBefore,
    long LagAfter,
    long Skipped,
    long Repeated,
    bool IsUpperBound
);
