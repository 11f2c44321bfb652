namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// For each partition, the member epoch since which the member has owned it continuously (KIP-1251), if known.
/// Immutable, compared by content.
/// </summary>
public sealed class PartitionEpochs : IEquatable<PartitionEpochs>
{
    private readonly SortedList<TopicIdPartition, int> _epochs;

    private PartitionEpochs(SortedList<TopicIdPartition, int> epochs) => _epochs = epochs;

    /// <summary>No known epochs.</summary>
    public static PartitionEpochs Unknown { get; } = new([]);

    /// <summary>Creates an instance from the known epochs.</summary>
    public static PartitionEpochs Of(IEnumerable<KeyValuePair<TopicIdPartition, int>> epochs)
    {
        ArgumentNullException.ThrowIfNull(epochs);
        var known = new SortedList<TopicIdPartition, int>();
        foreach (var (partition, epoch) in epochs)
            known[partition] = epoch;
        return known.Count == 0 ? Unknown : new PartitionEpochs(known);
    }

    /// <summary>Returns the epoch at which the partition was assigned; null if unknown.</summary>
    public int? Find(TopicIdPartition partition) => _epochs.TryGetValue(partition, out var epoch) ? epoch : null;

    /// <inheritdoc/>
    public bool Equals(PartitionEpochs? other) =>
        other is not null
        && _epochs.Keys.SequenceEqual(other._epochs.Keys)
        && _epochs.Values.SequenceEqual(other._epochs.Values);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as PartitionEpochs);

    /// <inheritdoc/>
    public override int GetHashCode() => _epochs.Count;

    /// <summary>
    /// Returns the epochs after an assignment change. Gained partitions, and kept partitions with no known epoch, get
    /// <c>epoch</c>.
    /// </summary>
    internal PartitionEpochs Next(PartitionSet kept, PartitionSet gained, int epoch)
    {
        var next = new SortedList<TopicIdPartition, int>(kept.Count + gained.Count);
        foreach (var partition in kept.Partitions)
            next[partition] = Find(partition) ?? epoch;
        foreach (var partition in gained.Partitions)
            next[partition] = epoch;
        return next.Count == 0 ? Unknown : new PartitionEpochs(next);
    }
}
