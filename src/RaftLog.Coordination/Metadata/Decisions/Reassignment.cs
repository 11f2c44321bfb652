using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>AlterPartitionReassignments (key 45), and moves that the controller itself wants. Checks in Kafka's order.</summary>
/// <remarks>
/// A move is a stored target; the partition's leader carries it out and reports (ADR 0008). A cancelled move that has changed
/// the group already is taken back the same way, with the assignment for its target.
/// </remarks>
internal sealed class Reassignment(MetadataImage image)
{
    /// <summary>How many partitions get or change their witness at the same time.</summary>
    private const int WitnessMovesMax = 100;

    private readonly Dictionary<RaftGroupId, ImmutableArray<ReplicaIdentity>> _targets = [];
    private readonly Dictionary<RaftGroupId, bool> _ended = [];
    private readonly Dictionary<Guid, WitnessPlacement> _witnesses = [];

    /// <param name="rows">What is asked, a later row of the same partition after an earlier one.</param>
    /// <param name="allowFactorChange">Whether a partition may get another number of replicas.</param>
    public Decision<ImmutableArray<ReassignmentResult>> Decide(ImmutableArray<PartitionReassignment> rows, bool allowFactorChange)
    {
        var results = ImmutableArray.CreateBuilder<ReassignmentResult>(rows.Length);
        foreach (var row in rows) results.Add(Alter(row, allowFactorChange));
        return new(Records(), results.MoveToImmutable());
    }

    /// <summary>
    /// A broker has come back with an empty data directory: where its old self had replicas, or was to have them, the new one shall. Partitions
    /// whose only replica it had are left alone, since nobody has what was in them.
    /// </summary>
    public ImmutableArray<MetadataRecord> Readmit(ReplicaIdentity before, ReplicaIdentity after)
    {
        foreach (var topic in image.TopicsById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            foreach (var partition in topic.Partitions)
            {
                var wanted = partition.IsMoving ? partition.Target : partition.Assignment;
                if (!partition.IsMoving && wanted.Length == 1) continue;
                if (wanted.Contains(before)) _targets[topic.GroupOf(partition.Index)] = wanted.Replace(before, after);
                else if (wanted.Contains(before.AsWitness())) _targets[topic.GroupOf(partition.Index)] = wanted.Replace(before.AsWitness(), after.AsWitness());
            }
        }

        return Records();
    }

    /// <summary>
    /// Partitions of an even number of copies that have no witness get one, and a witness whose broker was unregistered goes to another (ADR 0012).
    /// A few at a time, since a large cluster may have thousands.
    /// </summary>
    /// <remarks>
    /// It also returns a partition to its assignment. A cancellation ends a reassignment by the last report, and the leader may have changed the voters since.
    /// </remarks>
    public ImmutableArray<MetadataRecord> KeepWitnesses()
    {
        var room = WitnessMovesMax - image.TopicsById.Values.Sum(static topic => topic.Partitions.Count(static p => p.IsMoving && !p.IsReassigning));
        foreach (var topic in image.TopicsById.Values.OrderBy(static topic => topic.Id))
        {
            foreach (var partition in topic.Partitions)
            {
                if (_targets.Count >= room) return Records();
                var isInPlace = partition.Consists(partition.Assignment);
                if (partition.IsMoving || (isInPlace && HasItsWitness(partition)) || !CanMove(partition)) continue;
                var wanted = WitnessesOf(topic).Complete(partition.Assignment.Copies(), partition);
                if (!isInPlace || !wanted.SequenceEqual(partition.Assignment)) MoveTo(topic.GroupOf(partition.Index), partition, wanted);
            }
        }

        return Records();
    }

    private WitnessPlacement WitnessesOf(TopicImage topic)
    {
        if (_witnesses.TryGetValue(topic.Id, out var known)) return known;
        return _witnesses[topic.Id] = new WitnessPlacement(image, topic.Id);
    }

    /// <summary>An odd number of voters on brokers that are registered: nothing is to be done.</summary>
    private bool HasItsWitness(PartitionImage partition)
    {
        var last = partition.Assignment[^1];
        return partition.Assignment.Length % 2 == 1 && (!last.IsWitness || image.TryGetBroker(last.Node, out _));
    }

    /// <summary>A partition without a majority could not take in a witness, and would keep others waiting.</summary>
    private bool CanMove(PartitionImage partition) =>
        partition.State.IsReported && IsLive(partition.Leader) && partition.State.Voters.Count(voter => IsLive(voter.Node)) > partition.State.Voters.Length / 2;

    private bool IsLive(NodeId node) => image.TryGetBroker(node, out var broker) && !broker.IsFenced;

    /// <summary>Partitions that have <paramref name="before"/> copies, or are on the way there, are to have <paramref name="after"/>.</summary>
    public void Raise(TopicImage topic, int before, int after)
    {
        if (after <= before || ReplicaPlacement.Refuse(image, (short)after) is not null) return;
        var places = ReplicaPlacement.Place(image, topic.Id, 0, topic.Partitions.Length, (short)after);
        foreach (var partition in topic.Partitions)
        {
            var wanted = partition.IsMoving ? partition.Target : partition.Assignment;
            if (wanted.Copies().Length == before) MoveTo(topic.GroupOf(partition.Index), partition, WitnessesOf(topic).Complete(places[partition.Index], partition));
        }
    }

    /// <summary>What has been decided.</summary>
    public ImmutableArray<MetadataRecord> Records()
    {
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        if (_targets.Count > 0) records.Add(new SetTargetsRecord([.. _targets.Select(static row => new PartitionTarget(row.Key, row.Value))]));
        if (_ended.Count > 0) records.Add(new ClearTargetsRecord([.. _ended.Select(static row => new EndedMove(row.Key, row.Value))]));
        return records.ToImmutable();
    }

    private ReassignmentResult Alter(PartitionReassignment row, bool allowFactorChange)
    {
        if (!image.TryGetTopic(row.Topic, out var topic)) return Refuse(ErrorCode.UnknownTopicOrPartition, $"Unable to find a topic named {row.Topic}.");
        if ((uint)row.Partition >= (uint)topic.Partitions.Length)
        {
            return Refuse(ErrorCode.UnknownTopicOrPartition, $"Unable to find partition {row.Topic}:{row.Partition}.");
        }

        var group = topic.GroupOf(row.Partition);
        var partition = AsDecided(group, topic.Partitions[row.Partition]);
        if (row.Replicas is not { } brokers)
        {
            // A move that is being taken back cannot be cancelled again.
            var before = Current(partition.Assignment.Copies());
            if (!partition.IsReassigning || partition.Target.Copies().SequenceEqual(before))
                return Refuse(ErrorCode.NoReassignmentInProgress, "No partition reassignment is in progress.");
            MoveTo(group, partition, WithWitness(before));
            return Done();
        }

        if (CheckTarget(brokers, out var target) is { } wrong) return Refuse(ErrorCode.InvalidReplicaAssignment, wrong);
        var factor = partition.Assignment.CopyCount();
        if (!allowFactorChange && target.Length != factor)
        {
            return Refuse(
                ErrorCode.InvalidReplicationFactor,
                $"The replication factor is changed from {factor} to {target.Length}");
        }

        MoveTo(group, partition, WithWitness(target));
        return Done();

        ImmutableArray<ReplicaIdentity> WithWitness(ImmutableArray<ReplicaIdentity> copies) => WitnessesOf(topic).Complete(copies, partition);
        ReassignmentResult Done() => new(row.Topic, row.Partition);
        ReassignmentResult Refuse(ErrorCode error, string message) => new(row.Topic, row.Partition, error, message);
    }

    private void MoveTo(RaftGroupId group, PartitionImage partition, ImmutableArray<ReplicaIdentity> target)
    {
        _ended.Remove(group);
        _targets.Remove(group);
        if (!partition.Consists(target))
        {
            _targets[group] = target;
            return;
        }

        // The group is there already: nothing but the order, which names the preferred leader, can differ.
        var isKept = partition.Assignment.SequenceEqual(target);
        if (isKept && !image.TopicsById[group.TopicId].Partitions[group.Partition].IsMoving) return;
        if (!isKept) _targets[group] = target;
        _ended[group] = !isKept;
    }

    /// <summary>The partition with what has been decided about it by earlier rows of the request.</summary>
    private PartitionImage AsDecided(RaftGroupId group, PartitionImage partition)
    {
        if (_targets.TryGetValue(group, out var target)) partition = partition with { Target = target };
        if (!_ended.TryGetValue(group, out var isReached)) return partition;
        return isReached ? partition with { Assignment = partition.Target, Target = [] } : partition with { Target = [] };
    }

    /// <summary>The same brokers as they are registered now; one that is not keeps the identity it had.</summary>
    private ImmutableArray<ReplicaIdentity> Current(ImmutableArray<ReplicaIdentity> replicas) =>
        [.. replicas.Select(replica => image.TryGetBroker(replica.Node, out var broker) ? broker.Identity : replica)];

    private string? CheckTarget(ImmutableArray<int> brokers, out ImmutableArray<ReplicaIdentity> target)
    {
        target = [];
        if (brokers.IsEmpty) return "The manual partition assignment includes an empty replica list.";
        var found = ImmutableArray.CreateBuilder<ReplicaIdentity>(brokers.Length);
        foreach (var id in brokers.Order())
        {
            if (id < 0) return $"The manual partition assignment includes an invalid broker ID: {id.ToString(CultureInfo.InvariantCulture)}.";
            if (!image.Brokers.TryGetValue(id, out _)) return $"The manual partition assignment includes broker {id}, but no such broker is registered.";
        }

        foreach (var id in brokers)
        {
            var replica = image.Brokers[id].Identity;
            if (found.Contains(replica)) return $"The manual partition assignment includes the broker {id} more than once.";
            found.Add(replica);
        }

        target = found.MoveToImmutable();
        return null;
    }
}
