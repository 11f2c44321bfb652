using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>A partition, identified by topic id.</summary>
/// <param name="Partition">The partition's number, from 0.</param>
public readonly record struct TopicIdPartition(Guid TopicId, int Partition) : IComparable<TopicIdPartition>
{
    /// <summary>Compares by topic id, then by partition number.</summary>
    public int CompareTo(TopicIdPartition other)
    {
        var byTopic = TopicId.CompareTo(other.TopicId);
        return byTopic != 0 ? byTopic : Partition.CompareTo(other.Partition);
    }

    /// <summary>Order by topic id, then by number.</summary>
    public static bool operator <(TopicIdPartition a, TopicIdPartition b) => a.CompareTo(b) < 0;

    /// <summary>Order by topic id, then by number.</summary>
    public static bool operator >(TopicIdPartition a, TopicIdPartition b) => a.CompareTo(b) > 0;

    /// <summary>Order by topic id, then by number.</summary>
    public static bool operator <=(TopicIdPartition a, TopicIdPartition b) => a.CompareTo(b) <= 0;

    /// <summary>Order by topic id, then by number.</summary>
    public static bool operator >=(TopicIdPartition a, TopicIdPartition b) => a.CompareTo(b) >= 0;
}

/// <summary>Partitions of one topic.</summary>
/// <param name="Partitions">Their numbers, ascending.</param>
public readonly record struct TopicPartitions(Guid TopicId, List<int> Partitions);

/// <summary>A set of partitions: immutable, ordered by topic id and number, compared by content.</summary>
public sealed class PartitionSet : IEquatable<PartitionSet>
{
    private readonly ImmutableArray<TopicIdPartition> _sorted;

    private PartitionSet(ImmutableArray<TopicIdPartition> sorted) => _sorted = sorted;

    /// <summary>No partitions.</summary>
    public static PartitionSet Empty { get; } = new([]);

    /// <summary>The number of partitions.</summary>
    public int Count => _sorted.Length;

    /// <summary>True if the set is empty.</summary>
    public bool IsEmpty => _sorted.IsEmpty;

    /// <summary>The partitions, sorted.</summary>
    public ReadOnlySpan<TopicIdPartition> Partitions => _sorted.AsSpan();

    /// <summary>Creates a set from partitions in any order, ignoring duplicates.</summary>
    public static PartitionSet Of(IEnumerable<TopicIdPartition> partitions)
    {
        // Remove duplicates by sorting instead of hashing, because a client can choose topic ids whose hash codes
        // collide.
        ImmutableArray<TopicIdPartition> sorted = [.. new SortedSet<TopicIdPartition>(partitions)];
        return sorted.IsEmpty ? Empty : new PartitionSet(sorted);
    }

    /// <summary>Groups the partitions by topic, as the wire format does.</summary>
    public IEnumerable<TopicPartitions> ByTopic()
    {
        for (var i = 0; i < _sorted.Length; )
        {
            var topic = _sorted[i].TopicId;
            var partitions = new List<int>();
            for (; i < _sorted.Length && _sorted[i].TopicId == topic; i++)
                partitions.Add(_sorted[i].Partition);
            yield return new TopicPartitions(topic, partitions);
        }
    }

    /// <summary>True if the set contains the partition.</summary>
    public bool Contains(TopicIdPartition partition) => _sorted.BinarySearch(partition) >= 0;

    /// <summary>True if the two sets have a partition in common.</summary>
    public bool Overlaps(PartitionSet other) => !Intersect(other).IsEmpty;

    /// <summary>True if <paramref name="other"/> contains every partition of this set.</summary>
    public bool IsSubsetOf(PartitionSet other) => Except(other).IsEmpty;

    /// <summary>Returns the partitions in both sets.</summary>
    public PartitionSet Intersect(PartitionSet other) => Merge(other, onlyHere: false, both: true, onlyThere: false);

    /// <summary>Returns the partitions that are not in <c>other</c>.</summary>
    public PartitionSet Except(PartitionSet other) => Merge(other, onlyHere: true, both: false, onlyThere: false);

    /// <summary>Returns the partitions in either set.</summary>
    public PartitionSet Union(PartitionSet other) => Merge(other, onlyHere: true, both: true, onlyThere: true);

    /// <inheritdoc/>
    public bool Equals(PartitionSet? other) =>
        other is not null && _sorted.AsSpan().SequenceEqual(other._sorted.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as PartitionSet);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (var partition in _sorted)
            hash.Add(partition);
        return hash.ToHashCode();
    }

    private PartitionSet Merge(PartitionSet other, bool onlyHere, bool both, bool onlyThere)
    {
        ArgumentNullException.ThrowIfNull(other);
        var merged = ImmutableArray.CreateBuilder<TopicIdPartition>();
        var (i, j) = (0, 0);
        while (i < _sorted.Length || j < other._sorted.Length)
        {
            var order =
                i == _sorted.Length ? 1
                : j == other._sorted.Length ? -1
                : _sorted[i].CompareTo(other._sorted[j]);
            if (
                order == 0 ? both
                : order < 0 ? onlyHere
                : onlyThere
            )
                merged.Add(order <= 0 ? _sorted[i] : other._sorted[j]);
            if (order <= 0)
                i++;
            if (order >= 0)
                j++;
        }

        return merged.Count == 0 ? Empty : new PartitionSet(merged.ToImmutable());
    }
}
