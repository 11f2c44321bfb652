using System.Collections.Immutable;
using RaftLog.Coordination.Configs;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Chooses the brokers that host one topic's witnesses (ADR 0012). A partition with an even number of data replicas
/// needs a witness on a different broker. Deterministic.
/// </summary>
/// <remarks>
/// Prefers live brokers, then racks without a data replica, then brokers with fewer of the topic's witnesses. Ties are
/// broken by a rotation derived from the topic id.
/// </remarks>
internal sealed class WitnessPlacement
{
    private readonly MetadataImage _image;
    private readonly int _start;
    private readonly Dictionary<NodeId, int> _held = [];

    public WitnessPlacement(MetadataImage image, Guid topicId)
    {
        (_image, _start) = (image, ReplicaPlacement.StartOf(topicId));
        if (!image.TryGetTopic(topicId, out var topic))
            return;
        foreach (var partition in topic.Partitions)
            Count((partition.HasTarget ? partition.Target : partition.Assignment).FindWitness());
    }

    /// <summary>Adds a witness to each new partition that needs one, if a broker is available.</summary>
    public ImmutableArray<ImmutableArray<ReplicaIdentity>> Complete(
        ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions,
        int firstPartition
    ) =>
        [
            .. partitions.Select(
                (copies, i) =>
                    NeedsWitness(copies) ? Add(copies, Choose(copies, firstPartition + i, onlyLive: false)) : copies
            ),
        ];

    /// <summary>
    /// Adds a witness to a partition's target replicas if they need one. The current witness is kept if its broker is
    /// registered and gets no data replica. A new witness must be on a live broker, because the reassignment completes
    /// only once the witness has joined.
    /// </summary>
    public ImmutableArray<ReplicaIdentity> Complete(ImmutableArray<ReplicaIdentity> copies, PartitionImage partition)
    {
        if (!NeedsWitness(copies))
            return copies;
        var present = partition.State.Voters.FindWitness();
        return Add(
            copies,
            present is { } witness && CanStay(witness, copies)
                ? witness
                : Choose(copies, partition.Index, onlyLive: true)
        );
    }

    private bool NeedsWitness(ImmutableArray<ReplicaIdentity> copies) =>
        copies.Length % 2 == 0 && _image.FormatLevel >= ClusterFeatures.WitnessLevel;

    private bool CanStay(ReplicaIdentity witness, ImmutableArray<ReplicaIdentity> copies) =>
        _image.TryGetBroker(witness.Node, out var broker)
        && broker.Identity.AsWitness() == witness
        && !HasCopy(copies, broker);

    private ReplicaIdentity? Choose(ImmutableArray<ReplicaIdentity> copies, int partition, bool onlyLive)
    {
        var brokers = _image.Brokers.Values;
        var racks = copies
            .Select(copy => _image.TryGetBroker(copy.Node, out var broker) ? broker.Rack ?? "" : null)
            .ToHashSet();
        BrokerImage? best = null;
        (bool, bool, int, int) bestRank = default;
        var place = 0;
        foreach (var broker in brokers)
        {
            place++;
            if (HasCopy(copies, broker) || (onlyLive && broker.IsFenced))
                continue;
            var distance = (int)(((long)_start + partition + place) % _image.Brokers.Count);
            var rank = (
                broker.IsFenced,
                racks.Contains(broker.Rack ?? ""),
                _held.GetValueOrDefault(broker.Id),
                distance
            );
            if (best is not null && rank.CompareTo(bestRank) >= 0)
                continue;
            (best, bestRank) = (broker, rank);
        }

        Count(best?.Identity);
        return best?.Identity.AsWitness();
    }

    private void Count(ReplicaIdentity? witness)
    {
        if (witness is { Node: var node })
            _held[node] = _held.GetValueOrDefault(node) + 1;
    }

    private static ImmutableArray<ReplicaIdentity> Add(
        ImmutableArray<ReplicaIdentity> copies,
        ReplicaIdentity? witness
    ) => witness is { } found ? copies.Add(found) : copies;

    private static bool HasCopy(ImmutableArray<ReplicaIdentity> copies, BrokerImage broker)
    {
        foreach (var copy in copies)
        {
            if (copy.Node == broker.Id)
                return true;
        }

        return false;
    }
}
