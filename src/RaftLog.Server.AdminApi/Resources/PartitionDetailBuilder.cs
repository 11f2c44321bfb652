using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.AdminApi.Status;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Combines partition metadata with the replicas' reports.</summary>
internal sealed class PartitionDetailBuilder
{
    private readonly LiveClusterState _cluster;
    private readonly Dictionary<(Guid Topic, int Partition, int Broker), ReplicaStats> _stats = [];

    internal PartitionDetailBuilder(LiveClusterState cluster, IEnumerable<BrokerReport> reports)
    {
        _cluster = cluster;
        foreach (var report in reports)
        {
            foreach (var replica in report.Replicas ?? [])
                _stats[(replica.Topic, replica.Partition, report.Broker)] = replica;
        }
    }

    internal PartitionDetail Describe(PartitionSummary summary)
    {
        var (topic, partition, leader, view, isStale) = summary;
        var leaderStats = leader is { } id ? Usable(summary, id) : null;
        var best = leaderStats
            ?? view.Replicas.Select(broker => Usable(summary, broker))
                .OfType<ReplicaStats>()
                .MaxBy(static stats => stats.HighWatermark);
        List<ReplicaDetail> replicas =
        [
            .. view.Replicas.Select(broker => Describe(summary, broker, leaderStats)),
            .. partition
                .State.Voters.Where(static voter => voter.IsWitness)
                .Select(witness => new ReplicaDetail(
                    witness.Node.Value,
                    MemberRole.Witness,
                    _cluster.Image.IsReplicaLive(witness) && !_cluster.IsDown(witness.Node.Value)
                        ? ReplicaCondition.InSync
                        : ReplicaCondition.Offline,
                    null,
                    null,
                    null,
                    null
                )),
        ];
        return new PartitionDetail(
            topic.Name,
            partition.Index,
            summary.Condition,
            leader,
            view.LeaderEpoch < 0 ? null : view.LeaderEpoch,
            best?.Start,
            best?.HighWatermark,
            best?.Stable,
            best?.Bytes,
            replicas.Max(static replica => replica.Lag),
            partition.IsReassigning,
            replicas,
            isStale,
            best?.Tiering
        );
    }

    private ReplicaDetail Describe(PartitionSummary summary, int broker, ReplicaStats? leaderStats)
    {
        var role = summary.Partition.State.Learners.Any(learner => learner.Node.Value == broker)
            ? MemberRole.Learner
            : MemberRole.Follower;
        var state = summary.IsInSync(broker) ? ReplicaCondition.InSync : ReplicaCondition.Behind;
        var replicaStats = Usable(summary, broker);
        return new ReplicaDetail(
            broker,
            broker == summary.Leader ? MemberRole.Leader : role,
            summary.View.Offline.Contains(broker)
                ? ReplicaCondition.Offline
                : Reported(summary, broker)?.Trouble ?? state,
            replicaStats?.Term,
            replicaStats?.End,
            NullableMath.Lag(replicaStats?.End, leaderStats?.End),
            replicaStats?.Bytes
        );
    }

    private ReplicaStats? Reported(PartitionSummary summary, int broker) =>
        _stats.GetValueOrDefault((summary.Topic.Id, summary.Partition.Index, broker));

    /// <summary>
    /// Returns a replica's report, or null if the replica has failed and its offsets and size are meaningless.
    /// </summary>
    private ReplicaStats? Usable(PartitionSummary summary, int broker) =>
        Reported(summary, broker) is { Trouble: not ReplicaCondition.Failed } stats ? stats : null;
}
