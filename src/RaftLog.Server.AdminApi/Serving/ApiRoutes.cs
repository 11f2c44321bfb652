using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.Management;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.AdminApi.Serving;

/// <summary>
/// The route table, used for dispatch, parameter validation and the OpenAPI document. It is built on the first request.
/// </summary>
internal static class ApiRoutes
{
    internal static IReadOnlyList<ApiRoute> All { get; } = Build(ApiJson.Default);

    private static ApiRoute[] Build(ApiJson json) =>
        [
            .. OverviewResource.Routes(json),
            .. BrokerResource.Routes(json),
            .. BalancerResource.Routes(json),
            .. TopicResource.Routes(json),
            .. CorruptionResource.Routes(json),
            .. GroupResource.Routes(json),
            // A change of backups may read many objects, however small its body is.
            .. BackupResource
                .Routes(json)
                .Select(static route => route.Body is null ? route : route with { IsBulk = true }),
            .. MirrorResource.Routes(json),
            .. RaftResource.Routes(json),
            .. EventResource.Routes(json),
            .. SchemaResource.Routes(json),
            .. ExplainResource.Routes(json),
            .. ManagementRoutes.Build(json),
        ];
}
