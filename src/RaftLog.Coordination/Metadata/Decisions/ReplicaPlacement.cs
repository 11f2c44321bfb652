using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Places new partitions on brokers, and validates manual assignments. Deterministic.</summary>
/// <remarks>
/// Brokers are put in a list that alternates between racks. The preferred leader of partition p is at index (start +
/// p). Followers are taken from the brokers after the leader. Their distance from the leader grows on each pass through
/// the list, so that a failed broker's load spreads over all other brokers. The rule of <see cref="RackMap"/> comes
/// first. Brokers that are short of disk space, and after them fenced brokers, get replicas only if there are too few
/// other brokers, and are then no preferred leaders.
/// </remarks>
internal static class ReplicaPlacement
{
    /// <summary>
    /// Derives the start index from the topic id. This spreads single-partition topics, and gives the same result on
    /// every broker.
    /// </summary>
    public static int StartOf(Guid topicId)
    {
        Span<byte> bytes = stackalloc byte[16];
        topicId.TryWriteBytes(bytes);
        // These three bytes of the topic id are random: they contain none of the UUID version bits.
        return bytes[0] | (bytes[1] << 8) | (bytes[2] << 16);
    }

    /// <summary>
    /// Returns an error message if <paramref name="replicationFactor"/> replicas cannot be placed; otherwise null.
    /// </summary>
    public static string? CheckReplicationFactor(MetadataImage image, short replicationFactor)
    {
        if (image.Brokers.Count < replicationFactor)
        {
            return $"Unable to replicate the partition {replicationFactor} time(s): The target replication factor of"
                + $" {replicationFactor} cannot be reached because only {image.Brokers.Count} broker(s) are registered.";
        }

        return image.Brokers.Values.All(static broker => broker.IsFenced)
            ? $"Unable to replicate the partition {replicationFactor} time(s): All brokers are currently fenced."
            : null;
    }

    /// <summary>Places <paramref name="count"/> partitions, starting at <paramref name="firstPartition"/>.</summary>
    public static ImmutableArray<ImmutableArray<ReplicaIdentity>> Place(
        MetadataImage image,
        Guid topicId,
        int firstPartition,
        int count,
        short replicationFactor,
        Func<NodeId, bool>? isShortOfSpace = null
    )
    {
        var tiers = image
            .Brokers.Values.GroupBy(broker => (broker.IsFenced, isShortOfSpace?.Invoke(broker.Id) == true))
            .OrderBy(static tier => tier.Key);
        List<(int Broker, int Tier)> ordered = [];
        foreach (var (rank, tier) in tiers.Index().TakeWhile(_ => ordered.Count < replicationFactor))
            ordered.AddRange(InterleaveByRack(tier).Select(broker => (broker.Id.Value, rank)));
        var (start, racks) = (StartOf(topicId), RackMap.Of(image));
        var partitions = ImmutableArray.CreateBuilder<ImmutableArray<ReplicaIdentity>>(count);
        for (var i = 0; i < count; i++)
        {
            var brokers = PlaceOne(racks, ordered, (long)start + firstPartition + i, replicationFactor);
            partitions.Add([.. brokers.Select(id => image.Brokers[id].Identity)]);
        }

        return partitions.MoveToImmutable();
    }

    /// <summary>Validates one partition's manual assignment and resolves its replicas.</summary>
    /// <param name="brokers">The requested broker ids.</param>
    /// <param name="partition">The partition's number, for the message.</param>
    /// <param name="replicasOfOthers">
    /// The replica count of the preceding partitions; null for the first partition.
    /// </param>
    /// <param name="replicas">The replicas, in the order given.</param>
    /// <returns>Kafka's error message, or null if the assignment is valid.</returns>
    public static string? CheckAssignment(
        MetadataImage image,
        ImmutableArray<int> brokers,
        int partition,
        int? replicasOfOthers,
        out ImmutableArray<ReplicaIdentity> replicas
    )
    {
        replicas = [];
        if (brokers.IsEmpty)
            return "The manual partition assignment includes an empty replica list.";
        var found = ImmutableArray.CreateBuilder<ReplicaIdentity>(brokers.Length);
        var seen = new HashSet<int>();
        var anyLive = false;
        foreach (var id in brokers)
        {
            if (!image.Brokers.TryGetValue(id, out var broker))
            {
                return $"The manual partition assignment includes broker {id}, but no such broker is registered.";
            }

            if (!seen.Add(id))
                return $"The manual partition assignment includes the broker {id} more than once.";
            anyLive |= !broker.IsFenced;
            found.Add(broker.Identity);
        }

        if (replicasOfOthers is { } others && others != brokers.Length)
        {
            return $"The manual partition assignment includes a partition with {brokers.Length} replica(s), but this is not"
                + $" consistent with previous partitions, which have {others} replica(s).";
        }

        if (!anyLive)
        {
            return $"All brokers specified in the manual partition assignment for partition {partition} are fenced.";
        }

        replicas = found.ToImmutable();
        return null;
    }

    /// <summary>
    /// Orders brokers by id, alternating between racks. Brokers without a rack form one additional rack.
    /// </summary>
    private static List<BrokerImage> InterleaveByRack(IEnumerable<BrokerImage> brokers)
    {
        var racks = brokers
            .GroupBy(static broker => broker.Rack ?? "", StringComparer.Ordinal)
            .OrderBy(static rack => rack.Key, StringComparer.Ordinal)
            .Select(static rack => rack.OrderBy(static broker => broker.Id.Value).ToList())
            .ToList();
        var ordered = new List<BrokerImage>();
        for (var turn = 0; racks.Exists(rack => turn < rack.Count); turn++)
        {
            ordered.AddRange(racks.Where(rack => turn < rack.Count).Select(rack => rack[turn]));
        }

        return ordered;
    }

    private static List<int> PlaceOne(
        RackMap racks,
        List<(int Broker, int Tier)> ordered,
        long position,
        short replicationFactor
    )
    {
        var leaders = ordered.Count(static each => each.Tier == 0);
        var (leader, others) = ((int)(position % leaders), ordered.Count - 1);
        var followers = Enumerable
            .Range(0, others)
            .Select(step => ordered[(leader + 1 + (int)(((position / leaders) + step) % others)) % ordered.Count])
            .GroupBy(static each => each.Tier, static each => each.Broker)
            .OrderBy(static tier => tier.Key)
            .ToList();
        List<int> chosen = [ordered[leader].Broker];

        // A broker is left: CheckReplicationFactor has ensured that there are at least as many brokers as replicas.
        while (chosen.Count < replicationFactor)
            chosen.Add(followers.Select(tier => racks.Pick(chosen, tier)).OfType<int>().First());
        return chosen;
    }
}
