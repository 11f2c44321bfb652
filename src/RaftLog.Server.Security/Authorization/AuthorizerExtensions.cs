using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>Shorthands for <see cref="IAuthorizer.Allows"/>.</summary>
internal static class AuthorizerExtensions
{
    internal static bool AllowsCluster(
        this IAuthorizer authorizer,
        IAuthorizableRequest context,
        AclOperation operation,
        OnDenial onDenial = OnDenial.Fail
    ) => authorizer.Allows(context, operation, AclResource.Cluster, IAuthorizer.ClusterName, onDenial);

    internal static bool AllowsTopic(
        this IAuthorizer authorizer,
        IAuthorizableRequest context,
        AclOperation operation,
        string topic,
        OnDenial onDenial = OnDenial.Fail
    ) => authorizer.Allows(context, operation, AclResource.Topic, topic, onDenial);

    internal static bool AllowsGroup(
        this IAuthorizer authorizer,
        IAuthorizableRequest context,
        AclOperation operation,
        string groupId,
        OnDenial onDenial = OnDenial.Fail
    ) => authorizer.Allows(context, operation, AclResource.Group, groupId, onDenial);
}
