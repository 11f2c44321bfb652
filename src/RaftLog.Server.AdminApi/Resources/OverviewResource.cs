using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Status;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the <c>overview</c> route. Its messages may name partitions of any topic. That is safe, because
/// DescribeLogDirs also reveals those names to callers with Describe on the cluster.
/// </summary>
internal static class OverviewResource
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "overview",
                "getOverview",
                "Gets cluster health, problems, counts and traffic counters",
                json.Overview,
                GetAsync
            ),
        ];

    private static async Task<Overview> GetAsync(ApiRequest request)
    {
        var (image, cluster) = (request.Image, request.Services.Cluster);
        var live = await LiveClusterState.CollectAsync(request, new BrokerReportRequest(Vitals: true));
        var partitions = live.PartitionsOf(image.TopicsByName.Values);
        var internals = partitions.FindAll(static each => each.Topic.IsInternal);
        var problems = Diagnosis.Of(live, partitions);
        var topics = image
            .TopicsByName.Values.Where(topic => !topic.IsInternal && request.Caller.CanDescribeTopic(topic.Name))
            .ToList();
        var counts = new ClusterCounts(
            image.Brokers.Count,
            image.Brokers.Keys.Count(broker => !live.IsDown(broker)),
            topics.Count,
            topics.Sum(static topic => topic.Partitions.Length),
            partitions.Count(static each => each.Condition == PartitionCondition.Leaderless),
            partitions.Count(static each => each.Condition == PartitionCondition.UnderReplicated),
            internals.Count,
            internals.Count(static each => each.Condition == PartitionCondition.Leaderless),
            internals.Count(static each => each.Condition == PartitionCondition.UnderReplicated)
        );
        var health = HealthRules.HealthOf(problems);
        var address = image.TryGetBroker(cluster.SelfId, out var self)
            ? AddressFor(request.Host, self.Endpoints)
            : null;
        return new Overview(
            cluster.ClusterId,
            BuildIdentity.Version,
            cluster.SelfId.Value,
            address,
            live.Controller,
            request.Caller.Client.Principal,
            health,
            problems,
            counts,
            [.. live.Reports.Select(static report => report.Vitals?.Traffic).OfType<Traffic>()],
            live.Missing
        );
    }

    /// <summary>
    /// Prefers the listener on the host that the caller used. The first listener's name may resolve only inside a
    /// container network, for example.
    /// </summary>
    internal static string? AddressFor(string host, IEnumerable<BrokerEndpoint> endpoints) =>
        endpoints
            .OrderByDescending(each =>
                each.Host.Equals(host, StringComparison.OrdinalIgnoreCase)
                || (BrokerOptionsChecks.IsLoopback(each.Host) && BrokerOptionsChecks.IsLoopback(host))
            )
            .Select(static each => each.HostAndPort())
            .FirstOrDefault();
}
