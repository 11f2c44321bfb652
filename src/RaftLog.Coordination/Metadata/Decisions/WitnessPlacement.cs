using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Chooses the brokers that host one topic's witnesses (ADR 0012). A partition with an even number of data replicas
/// needs a witness on a different broker. Deterministic.
/// </summary>
/// <remarks>
/// Picks a live broker by the rule of <see cref="RackMap"/>. Among equals it prefers brokers with fewer of the
/// topic's witnesses, and then follows a rotation derived from the topic id. A reassignment uses a broker that is
/// excluded from balancing only as a last resort, because that broker may be about to leave.
/// </remarks>
internal sealed class WitnessPlacement
{
    private readonly MetadataImage _image;
    private readonly RackMap _racks;
    private readonly int _start;
    private readonly Dictionary<NodeId, int> _held = [];

    public WitnessPlacement(MetadataImage image, Guid topicId)
    {
        (_image, _racks, _start) = (image, RackMap.Of(image), ReplicaPlacement.StartOf(topicId));
        if (!image.TryGetTopic(topicId, out var topic))
            return;
        foreach (var partition in topic.Partitions)
            Count(partition.Wanted.FindWitness());
    }

    /// <summary>Adds a witness to each new partition that needs one, if a broker is available.</summary>
    public ImmutableArray<ImmutableArray<ReplicaIdentity>> Complete(
        ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions,
        int firstPartition
    ) =>
        [
            .. partitions.Select(
                (copies, i) =>
                    NeedsWitness(copies)
                        ? Add(
                            copies,
                            Pick(copies, firstPartition + i, IsLive)
                                ?? Pick(copies, firstPartition + i, static _ => true)
                        )
                        : copies
            ),
        ];

    /// <summary>
    /// Adds a witness to a partition's target replicas if they need one. A new witness must be on a live broker,
    /// because the reassignment completes only once the witness has joined. The current witness is kept if its broker
    /// is registered and gets no data replica, unless a rack with fewer of the votes is available.
    /// </summary>
    /// <param name="copies">The target's data replicas.</param>
    /// <param name="planned">
    /// The broker that a plan has chosen; null or an unusable broker leaves the choice open.
    /// </param>
    public ImmutableArray<ReplicaIdentity> Complete(
        ImmutableArray<ReplicaIdentity> copies,
        PartitionImage partition,
        int? planned = null
    )
    {
        if (!NeedsWitness(copies))
            return copies;
        var voters = copies.Brokers();
        var present =
            partition.State.Voters.FindWitness() is { } witness && CanStay(witness, voters)
                ? witness.Node.Value
                : (int?)null;
        if (planned is { } id && (id == present || IsLive(id)) && !voters.Contains(id))
            return Add(copies, id);
        var best = Pick(copies, partition.Index, broker =>
            IsLive(broker) && !_image.IsExcludedFromBalancing(new(broker))
        );
        return Add(
            copies,
            present is { } current && best is { } other
                ? _racks.Pick(voters, [current, other])
                : present ?? best ?? Pick(copies, partition.Index, IsLive)
        );
    }

    private static bool NeedsWitness(ImmutableArray<ReplicaIdentity> copies) => copies.Length % 2 == 0;

    private bool IsLive(int broker) => _image.Brokers.GetValueOrDefault(broker) is { IsFenced: false };

    private bool CanStay(ReplicaIdentity witness, List<int> voters) =>
        _image.TryGetBroker(witness.Node, out var broker)
        && broker.Identity.AsWitness() == witness
        && !voters.Contains(broker.Id.Value);

    private int? Pick(ImmutableArray<ReplicaIdentity> copies, int partition, Func<int, bool> isCandidate) =>
        _racks.Pick(
            copies.Brokers(),
            from each in _image.Brokers.Values.Index()
            let id = each.Item.Id
            where isCandidate(id.Value)
            orderby _held.GetValueOrDefault(id), ((long)_start + partition + each.Index + 1) % _image.Brokers.Count
            select id.Value
        );

    private ImmutableArray<ReplicaIdentity> Add(ImmutableArray<ReplicaIdentity> copies, int? broker)
    {
        if (broker is not { } id)
            return copies;
        var witness = _image.Brokers[id].Identity.AsWitness();
        Count(witness);
        return copies.Add(witness);
    }

    private void Count(ReplicaIdentity? witness)
    {
        if (witness is { Node: var node })
            _held[node] = _held.GetValueOrDefault(node) + 1;
    }
}
