using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>Authorizes access to config resources.</summary>
internal static class ConfigAccess
{
    /// <summary>
    /// Checks topic and group configs against that topic's or group's ACLs, and all other configs against the
    /// cluster's.
    /// </summary>
    internal static ErrorCode Check(
        IAuthorizer authorizer,
        RequestContext context,
        ConfigResource resource,
        AclOperation operation
    )
    {
        var (kind, name, rejection) = resource.Type switch
        {
            ConfigResourceType.Topic => (AclResource.Topic, resource.Name, ErrorCode.TopicAuthorizationFailed),
            ConfigResourceType.Group => (AclResource.Group, resource.Name, ErrorCode.GroupAuthorizationFailed),
            _ => (AclResource.Cluster, IAuthorizer.ClusterName, ErrorCode.ClusterAuthorizationFailed),
        };
        return authorizer.Allows(context, operation, kind, name) ? ErrorCode.None : rejection;
    }
}
