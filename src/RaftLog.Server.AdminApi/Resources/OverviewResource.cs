using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Health;
using RaftLog.Server.AdminApi.Models;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the <c>overview</c> route. Its messages may name partitions of any topic. That is safe, because
/// DescribeLogDirs also reveals those names to callers with Describe on the cluster.
/// </summary>
internal static class OverviewResource
{
    internal static async Task<Overview> GetAsync(ApiRequest request)
    {
        var (image, cluster) = (request.Image, request.Services.Cluster);
        var (reports, missing) = await request.Services.Reports.GatherAsync(
            request,
            new BrokerReportRequest(Vitals: true)
        );
        List<BrokerStatusReport> statuses =
        [
            .. reports.Select(static report => report.Vitals).OfType<BrokerStatusReport>(),
        ];
        var partitions = PartitionSummary
            .Of(request, image.TopicsByName.Values)
            .ToLookup(static summary => summary.Condition);
        var controller = cluster.Controller;
        var problems = Diagnosis.Of(image, controller, partitions, statuses, missing);
        var topics = image
            .TopicsByName.Values.Where(topic => !topic.IsInternal && request.Caller.CanDescribeTopic(topic.Name))
            .ToList();
        var counts = new ClusterCounts(
            image.Brokers.Count,
            image.Brokers.Values.Count(static broker => !broker.IsFenced),
            topics.Count,
            topics.Sum(static topic => topic.Partitions.Length),
            partitions[PartitionCondition.Leaderless].Count(),
            partitions[PartitionCondition.UnderReplicated].Count()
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
            controller.IsNone ? null : controller.Value,
            request.Caller.Client.Principal,
            health,
            problems,
            counts,
            statuses.ConvertAll(static each => each.Traffic),
            missing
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
