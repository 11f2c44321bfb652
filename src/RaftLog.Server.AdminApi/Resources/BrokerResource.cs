using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Status;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>brokers</c> and <c>disks</c> routes.</summary>
internal static class BrokerResource
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get("brokers", "listBrokers", "Lists the brokers", json.BrokerList, ListAsync),
            ApiRoute.Get(
                "brokers/{broker}/configs",
                "listBrokerConfigs",
                "Lists a broker's configs and their sources",
                json.ConfigList,
                ConfigsResource.OfBrokerAsync
            ) with
            {
                HasETag = true,
            },
            ApiRoute.Get(
                "disks",
                "listDisks",
                "Lists each broker's disk usage and largest replicas",
                json.DiskList,
                ListDisksAsync
            ),
        ];

    private static async Task<BrokerList> ListAsync(ApiRequest request)
    {
        var cluster = await LiveClusterState.CollectAsync(request, new BrokerReportRequest(Vitals: true));
        var partitions = cluster.PartitionsOf(request.Image.TopicsByName.Values);
        List<BrokerSummary> brokers = [];
        foreach (var (id, broker) in request.Image.Brokers)
        {
            var status = cluster.ReportOf(id)?.Vitals;
            brokers.Add(
                new BrokerSummary(
                    id,
                    cluster.AvailabilityOf(id),
                    id == cluster.Controller,
                    broker.Rack,
                    [
                        .. broker.Endpoints.Select(static each => new AdvertisedListener(
                            each.Listener,
                            each.Host,
                            each.Port,
                            each.SecurityProtocol
                        )),
                    ],
                    partitions.Count(each => each.Leader == id),
                    partitions.Count(each => each.View.Replicas.Contains(id)),
                    status?.Version,
                    status?.Traffic.StartedAt,
                    status?.Disk.LogBytes,
                    status?.Checks ?? [],
                    status?.Followers ?? [],
                    broker.Id == request.Image.BrokerInMaintenance()
                )
            );
        }

        return new BrokerList(brokers, cluster.Missing);
    }

    private static async Task<DiskList> ListDisksAsync(ApiRequest request)
    {
        var (reports, missing) = await request.GatherAsync(new BrokerReportRequest(Vitals: true));
        return new DiskList([.. reports.Select(static report => report.Vitals?.Disk).OfType<DiskUse>()], missing);
    }
}
