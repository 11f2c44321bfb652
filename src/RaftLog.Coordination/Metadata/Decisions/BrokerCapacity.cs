using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Applies the <see cref="PlacementLimits"/> to one request's new partitions.</summary>
internal sealed class BrokerCapacity(MetadataImage image, PlacementLimits limits)
{
    private Dictionary<int, int>? _replicasByBroker;

    public Func<NodeId, bool> IsShortOfSpace => limits.IsShortOfSpace;

    /// <summary>
    /// Adds the partitions' replicas to the per-broker counts, unless a broker would exceed the limit.
    /// </summary>
    /// <returns>The error message; null if every broker stays within the limit.</returns>
    public string? TryAdd(ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions)
    {
        if (limits.ReplicasPerBrokerMax is not { } max)
            return null;
        _replicasByBroker ??= Count(
            image
                .TopicsById.Values.SelectMany(static topic => topic.Partitions)
                .Select(static partition => partition.Assignment)
        );
        var added = Count(partitions);
        foreach (var (broker, count) in added)
        {
            var total = _replicasByBroker.GetValueOrDefault(broker) + count;
            if (total > max)
                return $"Broker {broker} would have {total} replicas, and the memory budget allows {max}. Use fewer partitions, or give the brokers more memory.";
        }

        foreach (var (broker, count) in added)
            _replicasByBroker[broker] = _replicasByBroker.GetValueOrDefault(broker) + count;
        return null;
    }

    private static Dictionary<int, int> Count(IEnumerable<ImmutableArray<ReplicaIdentity>> partitions) =>
        partitions.SelectMany(static replicas => replicas).CountBy(static replica => replica.Node.Value).ToDictionary();
}
