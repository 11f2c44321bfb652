using RaftLog.Admin.Models;
using RaftLog.Admin.Status;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Status;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>balancer</c> route.</summary>
internal static class BalancerResource
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "balancer",
                "getBalancer",
                "Gets the balancer's state and settings",
                json.BalancerDetail,
                GetAsync
            ),
        ];

    private static async Task<BalancerDetail> GetAsync(ApiRequest request)
    {
        var cluster = await LiveClusterState.CollectAsync(request, new BrokerReportRequest(Vitals: true));
        var settings = BalancerSettings.Of(request.Services.Cluster.Configs, request.Image);
        return new BalancerDetail(
            cluster.Balancer?.State,
            cluster.Balancer?.Detail,
            settings.ReassignmentsMax,
            (long)settings.DownTimeout.TotalMilliseconds,
            cluster.ExcludedFromBalancing,
            cluster.Missing
        );
    }
}
