using System.Net;
using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster.Health;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.Mirroring;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Builds this broker's report from published partition status and existing metrics. It does not wake quiesced groups.
/// </summary>
internal sealed class LocalReporter(
    BrokerNode node,
    ClusterMember member,
    CallerFactory callers,
    LocalBrokerSampler sampler,
    GroupMetricsSource groupSource,
    ClientCalls calls,
    MirrorService mirrors,
    IRestartPermission restart,
    BrokerMetrics metrics
)
{
    private const int LargestCount = 10;
    private const int RestartBlockersMax = 5;

    private int Self => member.Metadata.SelfId.Value;

    internal async Task<BrokerReport> ReportAsync(BrokerReportRequest query)
    {
        var client = new ClientIdentity(AdminAccess.Listener, new IPEndPoint(IPAddress.Parse(query.Address), 0))
        {
            Principal = query.Principal,
            Groups = [.. query.PrincipalGroups ?? []],
        };
        var caller = callers.Create(client);
        var watch = query.Watch is { } wanted ? await sampler.SampleAsync(wanted, Disk) : null;
        var restartBlockers = query.RestartCheck
            ? await (query.RestartLeaseFor == Self ? restart.AcquireLeaseAsync(default) : restart.CheckAsync())
            : null;
        return new BrokerReport(
            Self,
            query.Vitals ? BuildStatus() : null,
            query.Topics is { } topics ? Replicas([.. topics]) : null,
            query.Groups is { } groups
                ? await new LocalGroups(member.Metadata.SelfId, groupSource, calls, caller, node.Time).ListAsync(groups)
                : null,
            query.Events is { } events ? new LocalEvents(member.Metadata, metrics.History, caller).List(events) : null,
            watch,
            query.Leadership is { } leadership
                ? LeadershipReport.Of(member.Metadata, node.Partitions, leadership.IsComplete)
                : null,
            restartBlockers?.Take(RestartBlockersMax).ToList()
        );
    }

    private BrokerStatusReport BuildStatus()
    {
        var (recordsIn, bytesIn, bytesOut) = metrics.Topics.Sample().All;
        var produce = metrics.Requests.TotalOf((short)Protocol.ApiKey.Produce);
        var produceWait = metrics.Requests.TotalOf((short)Protocol.ApiKey.Produce, RequestPhase.Wait);
        var (won, lost, leaderChanges) = metrics.Raft.Elections;
        var replicaHealth = new ReplicaHealthSnapshot(node, member);
        var metadata = member.Metadata.Status;
        return new BrokerStatusReport(
            BuildIdentity.Version,
            new Traffic(
                Self,
                metrics.History.StartedAtMs,
                node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
                (long)bytesIn,
                (long)bytesOut,
                (long)recordsIn,
                Durations.Of(produce),
                Durations.Of(produceWait),
                Durations.Of(metrics.Raft.Commits),
                Durations.Of(metrics.Storage.Syncs)
            ),
            Disk(),
            new ElectionCounts(Self, won, lost, leaderChanges),
            [
                .. BrokerHealth
                    .Checks(node, member, replicaHealth)
                    .Select(static check => new BrokerCheck(
                        check.Name,
                        check.IsPassed,
                        check.Detail,
                        !check.IsRequired
                    )),
                .. mirrors.CheckHealth() is { } mirrorCheck ? (BrokerCheck[])[mirrorCheck] : [],
            ],
            [.. node.Host.FollowerLags.Select(static lag => new FollowerLag(lag.Follower.Value, lag.Entries))],
            replicaHealth.UnderMinInSync() is [_, ..] names ? ReplicaHealthSnapshot.FormatNames(names) : null,
            metadata.Term.Value,
            metadata.LastIndex.Value,
            member.Balancer.Status,
            member.Balancer.HasJustStarted,
            TopicDefaults()
        );
    }

    private Dictionary<string, string> TopicDefaults()
    {
        var (configs, image) = (member.Metadata.Configs, member.Metadata.Image);
        return TopicConfigs
            .Registry.Definitions.Where(static definition => !definition.Synonyms.IsEmpty)
            .ToDictionary(
                static definition => definition.Name,
                definition => configs.TopicConfig(image, topic: null, definition).Value ?? ""
            );
    }

    private DiskUse Disk()
    {
        List<ReplicaSize> sizes =
        [
            .. node.Host.Partitions.Select(static each => new ReplicaSize(
                each.Name.Topic,
                each.Name.Partition,
                each.SizeInBytes
            )),
        ];
        var space = node.Options.Node.IsInMemory ? null : node.Host.Space;
        var reserve = FreeSpaceRule.For(node.Options.Storage.MinFreeDisk, space?.Total ?? long.MaxValue).MinimumBytes;
        var disk = new DiskUse(
            Self,
            node.Partitions.Path,
            space?.Total,
            space?.Free,
            reserve,
            sizes.Sum(static size => size.Bytes),
            !node.Host.AcceptsProduces,
            [
                .. sizes
                    .OrderByDescending(static size => size.Bytes)
                    .ThenBy(static size => size.Topic, StringComparer.Ordinal)
                    .ThenBy(static size => size.Partition)
                    .Take(LargestCount),
            ],
            space?.Inodes?.Total,
            space?.Inodes?.Free
        );
        var holders = space is null ? [] : node.Host.DiskHolders;
        return disk with { Holders = DiskAdvice.Describe(holders, DiskEvidence.Of(disk)) };
    }

    private List<ReplicaStats> Replicas(HashSet<Guid> topics) =>
        [
            .. node.Host.Partitions.Where(each => topics.Contains(each.Id.TopicId)).Select(ReplicaStats.Of),
            .. member
                .Unopened.Where(each => topics.Contains(each.Group.TopicId))
                .Select(static each => ReplicaStats.OfUnopened(each.Group)),
        ];
}
