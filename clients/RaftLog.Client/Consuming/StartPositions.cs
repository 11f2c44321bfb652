using System.Globalization;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Decides where a partition without a committed offset starts. <see cref="Position.End"/> is meant to skip the records
/// that predate the group, so a partition that is younger than the group starts at its first record. Not thread-safe.
/// </summary>
/// <remarks>
/// Brokers do not report a partition's age. The group therefore keeps each topic's original partition count in the
/// metadata of its offsets.
/// </remarks>
internal sealed class StartPositions(Position startAt)
{
    private const string Prefix = "raftlog-partitions=";

    private readonly Dictionary<string, (Guid TopicId, int Partitions)> _originals = [];

    /// <summary>True if <see cref="Observe"/> must be called before a topic's partitions start.</summary>
    internal bool NeedsOffsets => startAt == Position.End;

    /// <param name="topic">The topic's name.</param>
    /// <param name="topicId">Its id.</param>
    /// <param name="offsets">The group's offset in each of its partitions; null for none.</param>
    /// <param name="isNew">True if the topic was created after the consumer had started.</param>
    internal void Observe(string topic, Guid topicId, IReadOnlyList<StoredOffset?> offsets, bool isNew)
    {
        var partitions = Math.Min(offsets.Count, FindOriginalCount(offsets) ?? int.MaxValue);
        if (_originals.TryGetValue(topic, out var known))
            partitions = known.TopicId == topicId ? Math.Min(partitions, known.Partitions) : 0;
        else if (isNew)
            partitions = 0;
        _originals[topic] = (topicId, partitions);
    }

    internal Position Of(TopicPartition partition) =>
        NeedsOffsets && partition.Partition >= _originals[partition.Topic].Partitions ? Position.Earliest : startAt;

    /// <summary>Returns the metadata for the offsets of a topic.</summary>
    internal string MetadataOf(string topic) =>
        NeedsOffsets ? Prefix + _originals[topic].Partitions.ToString(CultureInfo.InvariantCulture) : "";

    /// <summary>
    /// A reset, or an earlier release, commits all partitions without the count. Offsets in just the first partitions
    /// then show it. Those of a group that is still starting do not, but they have the count.
    /// </summary>
    private static int? FindOriginalCount(IReadOnlyList<StoredOffset?> offsets)
    {
        if (offsets.Min(static offset => CountIn(offset?.Metadata)) is { } stored)
            return stored;
        var committed = offsets.TakeWhile(static offset => offset is { Offset: >= 0 }).Count();
        return committed > 0 && !offsets.Skip(committed).Any(static offset => offset is { Offset: >= 0 })
            ? committed
            : null;
    }

    private static int? CountIn(string? metadata) =>
        metadata?.StartsWith(Prefix, StringComparison.Ordinal) == true
        && int.TryParse(
            metadata[Prefix.Length..].Split(' ')[0],
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var count
        )
            ? count
            : null;
}
