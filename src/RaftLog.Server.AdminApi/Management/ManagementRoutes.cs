using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>The routes of the handlers in this folder.</summary>
internal static class ManagementRoutes
{
    internal static ApiRoute[] Build(ApiJson json) =>
        [
            .. TopicChanges.Routes(json),
            .. GroupChanges.Routes(json),
            .. UserResource.Routes(json),
            .. AclBindingResource.Routes(json),
            .. QuotaResource.Routes(json),
            .. TransactionResource.Routes(json),
            .. ReassignmentResource.Routes(json),
        ];
}
