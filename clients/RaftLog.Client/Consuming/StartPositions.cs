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

    /// <summary>True if <see cref="Observe"/> needs the offset of each topic's partition 0.</summary>
    internal bool NeedsMetadata => startAt == Position.End;

    /// <param name="topic">The topic's name.</param>
    /// <param name="topicId">Its id.</param>
    /// <param name="partitions">Its current number of partitions.</param>
    /// <param name="metadata">The metadata of the group's offset in its partition 0; null for none.</param>
    internal void Observe(string topic, Guid topicId, int partitions, string? metadata)
    {
        if (_originals.TryGetValue(topic, out var known))
            partitions = known.TopicId == topicId ? known.Partitions : 0;
        if (
            metadata?.StartsWith(Prefix, StringComparison.Ordinal) == true
            && int.TryParse(
                metadata.AsSpan(Prefix.Length),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var stored
            )
        )
            partitions = Math.Min(partitions, stored);
        _originals[topic] = (topicId, partitions);
    }

    internal Position Of(TopicPartition partition) =>
        NeedsMetadata && partition.Partition >= _originals[partition.Topic].Partitions ? Position.Earliest : startAt;

    /// <summary>Returns the metadata for the offsets of a topic.</summary>
    internal string MetadataOf(string topic) =>
        NeedsMetadata ? Prefix + _originals[topic].Partitions.ToString(CultureInfo.InvariantCulture) : "";
}
