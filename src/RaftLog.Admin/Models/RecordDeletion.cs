using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The records to delete from the start of a topic's partitions.</summary>
/// <param name="Before">The new log start: the end, a time, an offset of one partition, or a plan.</param>
/// <param name="Value">The time in Unix milliseconds, or the offset.</param>
/// <param name="Partitions">The partitions to trim. Defaults to all.</param>
/// <param name="Plan">The partitions of a dry run's response, to apply exactly that preview.</param>
/// <param name="TopicId">The expected topic id. The request fails if the topic was recreated.</param>
/// <param name="DryRun">True to only preview the trim.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RecordDeletion(
    TrimTarget Before,
    Int64Text? Value = null,
    IReadOnlyList<int>? Partitions = null,
    IReadOnlyList<PlannedTrim>? Plan = null,
    string? TopicId = null,
    bool DryRun = false
);

/// <summary>The way in which a trim specifies the new log start.</summary>
[JsonConverter(typeof(ExactEnumConverter<TrimTarget>))]
internal enum TrimTarget
{
    End,
    Time,
    Offset,
    Plan,
}

/// <summary>One partition of a previewed trim. The preview's other fields are ignored.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="NewStartOffset">The offset of the first record to keep.</param>
internal sealed record PlannedTrim(int Partition, Int64Text NewStartOffset);

/// <summary>The effect of a trim.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Partitions">The effect on each selected partition.</param>
internal sealed record TrimEffect(bool IsApplied, IReadOnlyList<TrimmedPartition> Partitions);

/// <summary>The effect of a trim on one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="StartOffset">The log start offset before the trim.</param>
/// <param name="NewStartOffset">The log start offset after the trim.</param>
/// <param name="Deleted">The number of deleted offsets, which also counts compacted records and markers.</param>
/// <param name="Kept">The number of remaining offsets.</param>
internal sealed record TrimmedPartition(
    int Partition,
    Int64Text StartOffset,
    Int64Text NewStartOffset,
    long Deleted,
    long Kept
);
