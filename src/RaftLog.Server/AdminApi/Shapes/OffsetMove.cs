using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>Where a consumer group is to go on in a topic. An offset outside a partition becomes its start or its end.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="To">The kind of target.</param>
/// <param name="Value">With time, milliseconds since 1970; with offset, the offset; with shift, how many records ahead, or back if negative.</param>
/// <param name="Partitions">Without it, all.</param>
/// <param name="DryRun">True only says what would happen.</param>
/// <param name="Plan">With plan, and in place of partitions: the partitions of a dry run's answer. Just that is done, however the topic has grown since.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record OffsetMove(
    string Topic, MoveTarget To, Int64Text? Value = null, IReadOnlyList<int>? Partitions = null, bool DryRun = false, IReadOnlyList<PlannedOffset>? Plan = null);

/// <summary>What is to become of one partition's offset.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Before">The committed offset that the plan was made for. With another than this or the one after, nothing is moved.</param>
/// <param name="After">The committed offset after.</param>
internal sealed record PlannedOffset(int Partition, Int64Text? Before, Int64Text After);

/// <summary>The kind of place that offsets move to.</summary>
[JsonConverter(typeof(InWords<MoveTarget>))]
internal enum MoveTarget
{
    Start,
    End,
    Time,
    Offset,
    Shift,
    Plan,
}

/// <summary>What a move of offsets did, or would do.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Obstacle">After a dry run, why the move would be refused now.</param>
/// <param name="Partitions">The effect on each partition.</param>
internal sealed record MoveEffect(bool IsApplied, string? Obstacle, IReadOnlyList<MovedOffset> Partitions);

/// <summary>The effect of a move on one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Before">The committed offset before.</param>
/// <param name="After">The committed offset after.</param>
/// <param name="StartOffset">The first offset that can be read.</param>
/// <param name="EndOffset">The high watermark.</param>
/// <param name="LagBefore">The lag before.</param>
/// <param name="LagAfter">The lag after.</param>
/// <param name="Skipped">Records that the group has not read, and now will not.</param>
/// <param name="Repeated">Records that it will read again.</param>
internal sealed record MovedOffset(
    int Partition, Int64Text? Before, Int64Text After, Int64Text StartOffset, Int64Text EndOffset, long? LagBefore, long LagAfter, long Skipped, long Repeated);
