using System.Net;
using RaftLog.Replication.Partitions;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Cluster;
using RaftLog.Server.Connections;
using RaftLog.Server.Handlers;
using RaftLog.Server.Hosting;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>Writes this broker's report, from what partitions publish and metrics count anyway. No sleeping group is woken for it.</summary>
internal sealed class LocalReporter(
    BrokerNode node, ClusterMember member, HandlerServices services, PartitionEnds ends, BrokerMetrics metrics, IBrokerHealth health)
{
    private const int LargestCount = 10;

    private int Self => services.Cluster.SelfId.Value;

    internal async Task<BrokerReport> ReportAsync(ReportQuestion question)
    {
        var client = new ClientIdentity(AdminAccess.Listener, new IPEndPoint(IPAddress.Parse(question.Address), 0)) { Principal = question.Principal };
        var caller = new Caller(client, services);
        return new BrokerReport(
            Self,
            question.Vitals ? Vitals() : null,
            question.Topics is { } topics ? Replicas([.. topics]) : null,
            question.Groups is { } groups ? await new LocalGroups(services, ends, caller).ListAsync(groups) : null,
            question.Events is { } events ? new LocalEvents(services.Cluster, metrics.History, caller).List(events) : null);
    }

    private static Durations Of((long Count, double Seconds) total) => new(total.Count, total.Seconds);

    private static ReplicaCondition? TroubleOf(Partition partition, PartitionHealth state) => state switch
    {
        PartitionHealth.DiskFull => ReplicaCondition.DiskFull,
        PartitionHealth.Failed => ReplicaCondition.Failed,
        PartitionHealth.Damaged => ReplicaCondition.Damaged,
        PartitionHealth.Closed => ReplicaCondition.Offline,
        _ when partition.IsRefilling => ReplicaCondition.Refilling,
        _ => partition.Damage is null ? null : ReplicaCondition.Damaged,
    };

    private BrokerVitals Vitals()
    {
        var (recordsIn, bytesIn, bytesOut) = metrics.Topics.Sample().All;
        var (produce, produceWait) = metrics.Requests.TotalsOf((short)Protocol.ApiKey.Produce);
        var (won, lost, leaderChanges) = metrics.Raft.Elections;
        List<string> belowMin = [.. node.Host.Partitions.Where(static each => each.Status.CanServe && each.InSyncCount < each.InSyncReplicasMin).Select(static each => $"{each.Name}")];
        var metadata = services.Quorum.Status;
        return new BrokerVitals(
            BuildIdentity.Version,
            new Traffic(
                Self, metrics.History.StartedAtMs, services.Time.GetUtcNow().ToUnixTimeMilliseconds(), (long)bytesIn, (long)bytesOut, (long)recordsIn,
                Of(produce), Of(produceWait), Of(metrics.Raft.Commits), Of(metrics.Storage.Syncs)),
            Disk(),
            new ElectionCounts(Self, won, lost, leaderChanges),
            [.. health.Checks().Select(static check => new BrokerCheck(check.Name, check.IsPassed, check.Detail))],
            [.. node.Host.FollowerLags.Select(static lag => new FollowerLag(lag.Follower.Value, lag.Entries))],
            belowMin.Count == 0 ? null : ReplicaCensus.Some(belowMin),
            metadata.Term.Value,
            metadata.LastIndex.Value);
    }

    private DiskUse Disk()
    {
        List<ReplicaSize> sizes = [.. node.Host.Partitions.Select(static each => new ReplicaSize(each.Name.Topic, each.Name.Partition, each.SizeInBytes))];
        var space = node.Options.Node.IsInMemory ? null : node.Host.Space;
        return new DiskUse(
            Self, node.Partitions.Path, space?.Total, space?.Free, node.Options.Storage.MinFreeDisk, sizes.Sum(static size => size.Bytes),
            new ReplicaCensus(node, member).IsDiskFull(),
            [.. sizes.OrderByDescending(static size => size.Bytes).ThenBy(static size => size.Topic, StringComparer.Ordinal).ThenBy(static size => size.Partition).Take(LargestCount)]);
    }

    private List<ReplicaFigures> Replicas(HashSet<Guid> topics)
    {
        List<ReplicaFigures> replicas = [];
        foreach (var partition in node.Host.Partitions.Where(each => topics.Contains(each.Id.TopicId)))
        {
            var status = partition.Status;
            replicas.Add(new ReplicaFigures(
                partition.Id.TopicId, partition.Id.Partition, TroubleOf(partition, status.Health), status.LeaderEpoch.Value, status.LogStartOffset.Value,
                status.HighWatermark.Value, status.LastStableOffset.Value, status.LogEndOffset.Value, partition.SizeInBytes));
        }

        foreach (var (group, _, _) in member.Unopened.Where(each => topics.Contains(each.Group.TopicId)))
            replicas.Add(new ReplicaFigures(group.TopicId, group.Partition, ReplicaCondition.Failed, 0, 0, 0, 0, 0, 0));
        return replicas;
    }
}
