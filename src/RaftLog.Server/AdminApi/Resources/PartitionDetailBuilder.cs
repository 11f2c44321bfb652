using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Asking;
using RaftLog.Server.AdminApi.Shapes;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Combines partition metadata with the replicas' reports.</summary>
internal sealed class PartitionDetailBuilder
{
    private readonly MetadataImage _image;
    private readonly Dictionary<(Guid Topic, int Partition, int Broker), ReplicaStats> _figures = [];

    internal PartitionDetailBuilder(MetadataImage image, IEnumerable<BrokerReport> reports)
    {
        _image = image;
        foreach (var report in reports)
        {
            foreach (var replica in report.Replicas ?? []) _figures[(replica.Topic, replica.Partition, report.Broker)] = replica;
        }
    }

    internal PartitionDetail Describe(PartitionSummary standing)
    {
        var (topic, partition, leader, view) = standing;
        var led = leader is { } id ? Usable(standing, id) : null;
        var best = led ?? view.Replicas.Select(broker => Usable(standing, broker)).OfType<ReplicaStats>().MaxBy(static figures => figures.HighWatermark);
        List<ReplicaDetail> replicas =
        [
            .. view.Replicas.Select(broker => Describe(standing, broker, led)),
            .. partition.State.Voters.Where(static voter => voter.IsWitness).Select(witness => new ReplicaDetail(
                witness.Node.Value, MemberRole.Witness, _image.IsInUse(witness) ? ReplicaCondition.InSync : ReplicaCondition.Offline, null, null, null, null)),
        ];
        return new PartitionDetail(
            topic.Name, partition.Index, standing.Condition, leader, view.LeaderEpoch < 0 ? null : view.LeaderEpoch, best?.Start, best?.HighWatermark, best?.Stable,
            best?.Bytes, replicas.Max(static replica => replica.Lag), partition.IsReassigning, replicas);
    }

    private ReplicaDetail Describe(PartitionSummary standing, int broker, ReplicaStats? led)
    {
        var role = standing.Partition.State.Learners.Any(learner => learner.Node.Value == broker) ? MemberRole.Learner : MemberRole.Follower;
        var state = standing.IsInSync(broker) ? ReplicaCondition.InSync : ReplicaCondition.Behind;
        var own = Usable(standing, broker);
        return new ReplicaDetail(
            broker,
            broker == standing.Leader ? MemberRole.Leader : role,
            standing.View.Offline.Contains(broker) ? ReplicaCondition.Offline : Reported(standing, broker)?.Trouble ?? state,
            own?.Term, own?.End, NullableMath.Lag(own?.End, led?.End), own?.Bytes);
    }

    private ReplicaStats? Reported(PartitionSummary standing, int broker) => _figures.GetValueOrDefault((standing.Topic.Id, standing.Partition.Index, broker));

    /// <summary>Returns a replica's report, or null if the replica has failed and its offsets and size are meaningless.</summary>
    private ReplicaStats? Usable(PartitionSummary standing, int broker) => Reported(standing, broker) is { Trouble: not ReplicaCondition.Failed } figures ? figures : null;
}
