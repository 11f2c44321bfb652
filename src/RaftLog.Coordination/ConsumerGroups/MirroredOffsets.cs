using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>A group's committed offset at a mirror's source.</summary>
/// <param name="Topic">The mirrored topic.</param>
/// <param name="TopicId">Its id in this cluster.</param>
/// <param name="Offset">The offset, capped at the copied records; <see cref="Removed"/> if the source has none.</param>
/// <param name="Metadata">The client's metadata.</param>
public readonly record struct MirroredOffset(string Topic, Guid TopicId, int Partition, long Offset, string Metadata)
{
    /// <summary>Stands for an offset that was deleted at the source, or has expired there.</summary>
    public const long Removed = -1;
}

/// <summary>The outcome of copying one group's offsets.</summary>
/// <param name="IsLocal">
/// True if the group has had members or commits in this cluster, so that nothing was copied.
/// </param>
/// <param name="Differs">True if such a group has other offsets at the source.</param>
/// <param name="Error">The reason that nothing was copied into another group; otherwise null.</param>
public sealed record MirroredOffsetsResult(bool IsLocal = false, bool Differs = false, string? Error = null);

/// <summary>Copies offsets from a mirror's source into groups that have not moved to this cluster.</summary>
internal static class MirroredOffsets
{
    /// <summary>An unchanged offset is rewritten this often per <c>offsets.retention.minutes</c>.</summary>
    private const int RenewalsPerRetention = 8;

    internal static MirroredOffsetsResult Copy(
        GroupContext context,
        string groupId,
        IReadOnlyList<MirroredOffset> offsets,
        long nowMs
    )
    {
        if (HasHadMembers(context, groupId) || offsets.Any(each => Find(each) is { IsMirrored: false }))
            return new(
                IsLocal: true,
                offsets.Any(each => each.Offset != MirroredOffset.Removed && each.Offset != Find(each)?.Position)
            );
        if (
            offsets.Max(static each => (int?)each.Metadata.Length) is var length
            && length > context.Settings.OffsetMetadataMax
        )
            return new(
                Error: $"An offset has {length} characters of metadata, but offset.metadata.max.bytes is {context.Settings.OffsetMetadataMax}."
            );
        foreach (var offset in offsets.Where(each => each.Offset == MirroredOffset.Removed && Find(each) is not null))
            context.Decision.Append(new OffsetRecord(groupId, offset.Topic, offset.Partition, null));
        foreach (var offset in offsets.Where(static each => each.Offset != MirroredOffset.Removed))
        {
            if (
                Find(offset) is { } known
                && (known.Position, known.Metadata) == (offset.Offset, offset.Metadata)
                && nowMs - known.CommittedAtMs < context.Settings.OffsetsRetentionMs / RenewalsPerRetention
            )
                continue;

            // A consumer whose committed leader epoch exceeds the partition's would wait for that epoch.
            var committed = new CommittedOffset(
                offset.Offset,
                LeaderEpoch: -1,
                offset.Metadata,
                nowMs,
                TopicId: offset.TopicId,
                IsMirrored: true
            );
            context.Decision.Append(context.Branches.RecordOf(new(groupId, offset.Topic, offset.Partition), committed));
        }

        return new();

        CommittedOffset? Find(MirroredOffset offset) =>
            context.Offsets.Find(groupId, offset.Topic, offset.Partition) is { } found
            && found.TopicId == offset.TopicId
                ? found
                : null;
    }

    /// <summary>
    /// Lists the partitions in which each group has a copied offset, unless the group has moved here.
    /// </summary>
    internal static Dictionary<string, List<TopicPartition>> List(GroupContext context) =>
        (
            from groupId in context.Offsets.Groups
            where !HasHadMembers(context, groupId)
            let copied = context
                .Offsets.Unsorted(groupId)
                .Where(each => each.Committed.IsMirrored && !context.DeletedTopics.Contains(each.Committed.TopicId))
                .Select(static each => new TopicPartition(each.Topic, each.Partition))
                .ToList()
            where copied.Count > 0
            select (groupId, copied)
        ).ToDictionary();

    /// <summary>An offset below the log start is out of range, so <c>latest</c> would skip the backlog.</summary>
    internal static void Raise(GroupContext context, IReadOnlyList<MirroredOffset> starts)
    {
        var byPartition = starts.ToLookup(static each => new TopicPartition(each.Topic, each.Partition));
        var raised =
            from listed in List(context)
            from partition in listed.Value
            from start in byPartition[partition]
            let stored = context.Offsets.Find(listed.Key, start.Topic, start.Partition)
            where stored?.TopicId == start.TopicId && stored.Position < start.Offset
            select context.Branches.RecordOf(
                new(listed.Key, start.Topic, start.Partition),
                stored with
                {
                    Position = start.Offset,
                    Metadata = "",
                }
            );
        foreach (var record in raised.ToList())
            context.Decision.Append(record);
    }

    /// <summary>
    /// Gives the groups that have copied offsets in a topic an offset in these partitions of it, if they lack one.
    /// Their first commit there may be newer than the checkpoint, and <c>latest</c> would skip the records.
    /// </summary>
    internal static void Fill(GroupContext context, IReadOnlyList<MirroredOffset> starts, long nowMs)
    {
        var byTopic = starts.ToLookup(static each => each.Topic);
        foreach (var (groupId, copied) in List(context))
        {
            var missing = copied
                .Select(static each => each.Topic)
                .Distinct()
                .SelectMany(topic => byTopic[topic])
                .Where(each => context.Offsets.Find(groupId, each.Topic, each.Partition) is null);
            Copy(context, groupId, [.. missing], nowMs);
        }
    }

    /// <summary>True if the group exists only because offsets were copied into it.</summary>
    internal static bool IsOnlyCopied(GroupContext context, string groupId) =>
        context.TryFind(groupId, out _)
        && !HasHadMembers(context, groupId)
        && context.Offsets.Unsorted(groupId).All(static each => each.Committed.IsMirrored);

    private static bool HasHadMembers(GroupContext context, string groupId) =>
        context.TryFind(groupId, out var group) && group is not ClassicGroup { IsEmpty: true, ProtocolType: "" };
}
