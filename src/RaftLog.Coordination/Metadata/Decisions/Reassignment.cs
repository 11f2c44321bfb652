using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Handles AlterPartitionReassignments (key 45) and controller-initiated reassignments. Validates in the same order as
/// Kafka.
/// </summary>
/// <remarks>
/// A reassignment is stored as a target replica set; the partition leader executes it and reports progress (ADR 0008).
/// If a cancelled reassignment has already changed the Raft group, it is rolled back by setting the target to the
/// original assignment.
/// </remarks>
internal sealed class Reassignment(MetadataImage image)
{
    /// <summary>The maximum number of partitions that add or replace a witness concurrently.</summary>
    private const int WitnessReassignmentsMax = 100;

    private readonly Dictionary<RaftGroupId, ImmutableArray<ReplicaIdentity>> _targets = [];
    private readonly Dictionary<RaftGroupId, bool> _ended = [];
    private readonly Dictionary<Guid, WitnessPlacement> _witnesses = [];

    /// <param name="rows">The requested reassignments. Rows for the same partition are applied in order.</param>
    /// <param name="allowFactorChange">Whether the replication factor may change.</param>
    public Decision<ImmutableArray<ReassignmentResult>> Decide(
        ImmutableArray<PartitionReassignment> rows,
        bool allowFactorChange
    )
    {
        var results = ImmutableArray.CreateBuilder<ReassignmentResult>(rows.Length);
        foreach (var row in rows)
            results.Add(Alter(row, allowFactorChange));
        return new(Records(), results.MoveToImmutable());
    }

    /// <summary>
    /// Reassigns a broker's current and target replicas to its new identity, after it registers with another data
    /// directory. The previous directory may have been unregistered meanwhile. A partition whose only replica was on
    /// that broker gets an empty learner, which an unclean election that names the partition can elect.
    /// </summary>
    public ImmutableArray<MetadataRecord> Readmit(ReplicaIdentity broker)
    {
        foreach (var topic in image.TopicsById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            foreach (var partition in topic.Partitions)
            {
                var wanted = partition.Wanted;
                foreach (var before in wanted)
                {
                    if (before.Node != broker.Node)
                        continue;
                    var after = before.IsWitness ? broker.AsWitness() : broker;
                    if (before != after)
                        ReassignTo(topic.GroupOf(partition.Index), partition, wanted.Replace(before, after));
                }
            }
        }

        return Records();
    }

    /// <summary>
    /// Gives an empty learner on a live broker to each of the partitions whose only replica was on an unregistered
    /// broker, so that an unclean election can elect that learner.
    /// </summary>
    /// <returns>The partitions that have got a learner.</returns>
    public Decision<ImmutableArray<RaftGroupId>> ReplaceUnregisteredSoleReplicas(
        IEnumerable<(string Topic, int Partition)> partitions
    )
    {
        foreach (var (name, index) in partitions)
        {
            if (
                image.TryGetTopic(name, out var topic)
                && topic.Partitions.ElementAtOrDefault(index) is { Wanted.Length: 1 } partition
                && !image.Brokers.Values.Any(broker => partition.HasReplicaOn(broker.Id))
                && ReplicaPlacement.CheckReplicationFactor(image, 1) is null
            )
                ReassignTo(topic.GroupOf(index), partition, ReplicaPlacement.Place(image, topic.Id, index, 1, 1)[0]);
        }

        return new(Records(), [.. _targets.Keys]);
    }

    /// <summary>
    /// Adds missing witnesses to partitions with an even number of data replicas, and replaces witnesses on
    /// unregistered brokers (ADR 0012). Works in batches, since a large cluster may have thousands of such partitions.
    /// </summary>
    /// <remarks>
    /// Also restores a partition whose voters differ from its assignment. This can happen because a cancellation is
    /// based on the last report, and the leader may have changed the voters since.
    /// </remarks>
    public ImmutableArray<MetadataRecord> ReconcileWitnesses()
    {
        var room =
            WitnessReassignmentsMax
            - image.TopicsById.Values.Sum(static topic =>
                topic.Partitions.Count(static p => p.HasTarget && !p.IsReassigning)
            );
        foreach (var topic in image.TopicsById.Values.OrderBy(static topic => topic.Id))
        {
            foreach (var partition in topic.Partitions)
            {
                // A reassignment would wait for this witness forever. It is already running, so it needs no room.
                if (HasUnregisteredWitness(partition.Target))
                    ReassignTo(
                        topic.GroupOf(partition.Index),
                        partition,
                        WitnessesOf(topic).Complete(partition.Target.Copies(), partition)
                    );
                if (partition.HasTarget || _targets.Count >= room)
                    continue;
                var isInPlace = partition.HasExactVoters(partition.Assignment);
                if ((isInPlace && HasItsWitness(partition)) || !CanReassign(partition))
                    continue;
                var wanted = WitnessesOf(topic).Complete(partition.Assignment.Copies(), partition);
                if (!isInPlace || !wanted.SequenceEqual(partition.Assignment))
                    ReassignTo(topic.GroupOf(partition.Index), partition, wanted);
            }
        }

        return Records();
    }

    private WitnessPlacement WitnessesOf(TopicImage topic)
    {
        if (_witnesses.TryGetValue(topic.Id, out var known))
            return known;
        return _witnesses[topic.Id] = new WitnessPlacement(image, topic.Id);
    }

    /// <summary>True if the number of voters is odd and the witness, if any, is on a registered broker.</summary>
    private bool HasItsWitness(PartitionImage partition) =>
        !partition.LacksWitness && !HasUnregisteredWitness(partition.Assignment);

    private bool HasUnregisteredWitness(ImmutableArray<ReplicaIdentity> replicas) =>
        replicas.FindWitness() is { } witness && !image.TryGetBroker(witness.Node, out _);

    /// <summary>
    /// True if a witness reassignment may start for the partition. A partition without a live majority could not add a
    /// witness, but would still count against the limit on concurrent witness reassignments and delay other partitions.
    /// </summary>
    private bool CanReassign(PartitionImage partition) =>
        partition.State.IsReported
        && IsLive(partition.Leader)
        && partition.State.Voters.Count(voter => IsLive(voter.Node)) > partition.State.Voters.Length / 2;

    private bool IsLive(NodeId node) => image.TryGetBroker(node, out var broker) && !broker.IsFenced;

    /// <summary>
    /// Raises the replication factor to <paramref name="after"/> for partitions that have, or are being reassigned to,
    /// <paramref name="before"/> data replicas.
    /// </summary>
    public void RaiseReplicationFactor(TopicImage topic, int before, int after)
    {
        if (after <= before || ReplicaPlacement.CheckReplicationFactor(image, (short)after) is not null)
            return;
        var places = ReplicaPlacement.Place(image, topic.Id, 0, topic.Partitions.Length, (short)after);
        foreach (var partition in topic.Partitions)
        {
            var wanted = partition.Wanted;
            if (wanted.Copies().Length == before)
                ReassignTo(
                    topic.GroupOf(partition.Index),
                    partition,
                    WitnessesOf(topic).Complete(places[partition.Index], partition)
                );
        }
    }

    public ImmutableArray<MetadataRecord> Records()
    {
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        if (_targets.Count > 0)
            records.Add(
                new SetTargetsRecord([.. _targets.Select(static row => new PartitionTarget(row.Key, row.Value))])
            );
        if (_ended.Count > 0)
            records.Add(
                new ClearTargetsRecord([.. _ended.Select(static row => new EndedReassignment(row.Key, row.Value))])
            );
        return records.ToImmutable();
    }

    private ReassignmentResult Alter(PartitionReassignment row, bool allowFactorChange)
    {
        if (!image.TryGetTopic(row.Topic, out var topic))
            return Reject(ErrorCode.UnknownTopicOrPartition, $"Unable to find a topic named {row.Topic}.");
        if ((uint)row.Partition >= (uint)topic.Partitions.Length)
        {
            return Reject(ErrorCode.UnknownTopicOrPartition, $"Unable to find partition {row.Topic}:{row.Partition}.");
        }

        var group = topic.GroupOf(row.Partition);
        var partition = WithPendingChanges(group, topic.Partitions[row.Partition]);
        if (row.Replicas is not { } brokers)
        {
            if (!partition.CanCancelReassignment)
                return Reject(
                    ErrorCode.NoReassignmentInProgress,
                    partition.IsReassigning
                        ? "The partition is restoring its assigned replicas, which cannot be cancelled."
                        : "No partition reassignment is in progress."
                );
            ReassignTo(group, partition, WithWitness(Current(partition.Assignment.Copies())));
            return Done();
        }

        if (CheckTarget(partition, brokers, out var target) is { } wrong)
            return Reject(ErrorCode.InvalidReplicaAssignment, wrong);
        var factor = partition.Assignment.CopyCount();
        if (!allowFactorChange && target.Length != factor)
        {
            return Reject(
                ErrorCode.InvalidReplicationFactor,
                $"The replication factor is changed from {factor} to {target.Length}"
            );
        }

        ReassignTo(group, partition, WithWitness(target));
        return Done();

        ImmutableArray<ReplicaIdentity> WithWitness(ImmutableArray<ReplicaIdentity> copies) =>
            WitnessesOf(topic).Complete(copies, partition, row.Witness);
        ReassignmentResult Done() => new(row.Topic, row.Partition);
        ReassignmentResult Reject(ErrorCode error, string message) => new(row.Topic, row.Partition, error, message);
    }

    private void ReassignTo(RaftGroupId group, PartitionImage partition, ImmutableArray<ReplicaIdentity> target)
    {
        _ended.Remove(group);
        _targets.Remove(group);
        if (!partition.HasExactVoters(target))
        {
            _targets[group] = target;
            return;
        }

        // The Raft group already has the target replicas. Only their order, which determines the preferred leader, can
        // differ.
        var isKept = partition.Assignment.SequenceEqual(target);
        if (isKept && !image.TopicsById[group.TopicId].Partitions[group.Partition].HasTarget)
            return;
        if (!isKept)
            _targets[group] = target;
        _ended[group] = !isKept;
    }

    /// <summary>Returns the partition with the request's earlier rows applied.</summary>
    private PartitionImage WithPendingChanges(RaftGroupId group, PartitionImage partition)
    {
        if (_targets.TryGetValue(group, out var target))
            partition = partition with { Target = target };
        if (!_ended.TryGetValue(group, out var isReached))
            return partition;
        return isReached
            ? partition with
            {
                Assignment = partition.Target,
                Target = [],
            }
            : partition with
            {
                Target = [],
            };
    }

    /// <summary>
    /// Maps replicas to their brokers' current identities. A replica on an unregistered broker is unchanged.
    /// </summary>
    private ImmutableArray<ReplicaIdentity> Current(ImmutableArray<ReplicaIdentity> replicas) =>
        [.. replicas.Select(replica => image.TryGetBroker(replica.Node, out var broker) ? broker.Identity : replica)];

    /// <summary>
    /// A target may keep a replica on an unregistered broker, as on a broker that is down. Otherwise a partition could
    /// not replace two such replicas one at a time.
    /// </summary>
    private string? CheckTarget(
        PartitionImage partition,
        ImmutableArray<int> brokers,
        out ImmutableArray<ReplicaIdentity> target
    )
    {
        target = [];
        var kept = partition.Wanted.Copies();
        if (brokers.IsEmpty)
            return "The manual partition assignment includes an empty replica list.";
        var found = ImmutableArray.CreateBuilder<ReplicaIdentity>(brokers.Length);
        foreach (var id in brokers.Order())
        {
            if (id < 0)
                return $"The manual partition assignment includes an invalid broker ID: {id.ToString(CultureInfo.InvariantCulture)}.";
            if (!image.Brokers.ContainsKey(id) && !kept.Brokers().Contains(id))
                return $"The manual partition assignment includes broker {id}, but no such broker is registered.";
        }

        foreach (var id in brokers)
        {
            var replica = image.Brokers.GetValueOrDefault(id)?.Identity ?? kept.First(each => each.Node.Value == id);
            if (found.Contains(replica))
                return $"The manual partition assignment includes the broker {id} more than once.";
            found.Add(replica);
        }

        target = found.MoveToImmutable();
        return null;
    }
}
