using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>
/// A partition's state as reported by its replicas. The metadata alone may be stale, since the controller may also be
/// down.
/// </summary>
internal sealed class PartitionAnalysis
{
    private readonly Dictionary<int, ReplicaObservation> _replicas;

    private PartitionAnalysis(DiagnosticSnapshot snapshot, TopicImage topic, PartitionImage partition)
    {
        (Snapshot, Topic, Image, Id) = (snapshot, topic, partition, new PartitionId(topic.Id, partition.Index));
        _replicas = snapshot.ReplicasOf(Id).ToDictionary();
        Members =
        [
            .. partition
                .State.Voters.Concat(partition.State.Learners)
                .Concat(partition.Target)
                .Select(static each => each.Node.Value)
                .Distinct()
                .Order(),
        ];

        // If the leader returned no observations, identify the leader from the followers' reports, or else from the
        // metadata.
        var claims = _replicas
            .Where(static each => each.Value.Led is not null)
            .OrderByDescending(static each => each.Value.Figures.Term)
            .Select(static int? (each) => each.Key);
        var named =
            _replicas.Count > 0 ? _replicas.Values.Select(static replica => replica.Leader) : [partition.Leader.Value];
        Leader = claims
            .Concat(
                named.Where(broker =>
                    broker is { } id && !snapshot.Observations.ContainsKey(id) && snapshot.IsReachable(id)
                )
            )
            .FirstOrDefault();
    }

    internal DiagnosticSnapshot Snapshot { get; }

    internal TopicImage Topic { get; }

    internal PartitionImage Image { get; }

    internal PartitionId Id { get; }

    internal string Name => $"{Topic.Name}-{Id.Partition}";

    /// <summary>The brokers that host a replica or witness of the partition, including reassignment targets.</summary>
    internal List<int> Members { get; }

    internal int? Leader { get; }

    /// <summary>The leader's replica, or null if there is no leader or it returned no observations.</summary>
    internal ReplicaObservation? LeaderReplica => Leader is { } leader ? ReplicaOn(leader) : null;

    internal LeaderObservation? LeaderState => LeaderReplica?.Led;

    /// <summary>The partition's rejected produces on all brokers.</summary>
    internal IEnumerable<ProduceRejection> Rejections =>
        Snapshot
            .Observations.Values.SelectMany(static observation => observation.Produces.Refusals)
            .Where(each => each.Partition == Id);

    /// <returns>Null if the partition no longer exists.</returns>
    internal static PartitionAnalysis? Of(DiagnosticSnapshot snapshot, PartitionId id) =>
        snapshot.Image.TryGetTopic(id.Topic, out var topic) && id.Partition < topic.Partitions.Length
            ? new PartitionAnalysis(snapshot, topic, topic.Partitions[id.Partition])
            : null;

    internal ReplicaObservation? ReplicaOn(int broker) => _replicas.GetValueOrDefault(broker);

    /// <summary>True if the voter's broker has restarted with a different data directory.</summary>
    internal bool IsLost(ReplicaIdentity voter) =>
        Snapshot.Image.TryGetBroker(voter.Node, out var broker)
        && voter != broker.Identity
        && voter != broker.Identity.AsWitness();

    internal string Summarize(List<Cause> causes)
    {
        if (Leader is not { } leader)
            return $"{Name} has no leader, and cannot be written or read.";
        var copies = Image.State.Voters.CopyCount();
        var state = (LeaderReplica, LeaderState) is ({ } leading, { } led)
            ? $"{Name} is led by broker {leader} in term {leading.Figures.Term}, with {led.InSync.Count} of {DisplayFormat.Count(copies, "replica")} in sync."
            : $"{Name} is led by broker {leader}.";
        if (Image.IsReassigning)
            state +=
                $" It is being reassigned to {Brokers(Image.Target.Copies().Select(static each => each.Node.Value))}.";
        return causes switch
        {
            _ when Topic.IsMirrored => $"{state} It is a read-only mirror.",
            [] when LeaderState is not null => $"{state} No problems were found.",
            [{ Severity: Severity.Error }, ..] => $"{state} Client requests are rejected or blocked.",
            [{ Severity: Severity.Warning }, ..] when LeaderState is not null && !Rejections.Any() =>
                $"{state} It accepts produce and fetch requests.",
            _ => state,
        };
    }

    internal IEnumerable<ReplicaLook> DescribeReplicas() =>
        Members.Select(broker =>
        {
            var figures = ReplicaOn(broker) is { Trouble: not ReplicaCondition.Failed } replica
                ? replica.Figures
                : null;
            return new ReplicaLook(
                broker,
                RoleOf(broker),
                StateOf(broker),
                figures?.Term,
                figures?.End,
                figures?.Bytes,
                Ms(Snapshot.Observations.GetValueOrDefault(broker)?.MeanSync)
            );
        });

    internal MemberRole RoleOf(int broker)
    {
        if (broker == Leader)
            return MemberRole.Leader;
        return Image.State.Voters.Where(voter => voter.Node.Value == broker).ToList() switch
        {
            [] => MemberRole.Learner,
            [{ IsWitness: true }] => MemberRole.Witness,
            _ => MemberRole.Follower,
        };
    }

    internal ReplicaCondition StateOf(int broker)
    {
        if (!Snapshot.IsReachable(broker))
            return ReplicaCondition.Offline;
        if (ReplicaOn(broker)?.Trouble is { } trouble)
            return trouble;
        var inSync = LeaderState?.InSync
            ?? (Leader is null ? [] : [.. Image.State.InSync.Select(static node => node.Value)]);
        return inSync.Contains(broker) || RoleOf(broker) == MemberRole.Witness
            ? ReplicaCondition.InSync
            : ReplicaCondition.Behind;
    }
}
