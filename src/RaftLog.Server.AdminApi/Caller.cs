using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// An admin API caller, authorized by the same authorizer as Kafka requests. Scoped to one request; not thread-safe.
/// </summary>
internal sealed class Caller(ClientIdentity client, IAuthorizer authorizer, AuditTrail? audit, TimeProvider time)
{
    /// <summary>The admin API's <c>client.id</c> in quotas and the audit log.</summary>
    internal const string ClientId = "raftlog-admin-api";

    private RequestContext? _filterContext;

    internal ClientIdentity Client => client;

    /// <summary>The operation of the matched route, which distinguishes denials in the audit log.</summary>
    internal string? Route { get; init; }

    /// <summary>
    /// True if the caller may read the broker's log lines, which reveal users, addresses and resource names. This
    /// requires Alter on the cluster, because a caller with that ACL could grant itself any other ACL.
    /// </summary>
    internal bool CanReadLog() => IsAuthorized(AclOperation.Alter, AclResource.Cluster, IAuthorizer.ClusterName);

    /// <summary>Checks access to a resource that is silently omitted from the response if denied.</summary>
    internal bool IsAuthorized(AclOperation operation, AclResource resource, string name) =>
        authorizer.Allows(_filterContext ??= ContextFor(ApiKey.Metadata), operation, resource, name, OnDenial.Omit);

    /// <summary>Checks access to a requested resource. A denial is audited under <paramref name="api"/>.</summary>
    internal bool IsAuthorizedAudited(ApiKey api, AclOperation operation, AclResource resource, string name) =>
        authorizer.Allows(ContextFor(api), operation, resource, name);

    internal bool CanDescribeTopic(string topic) => IsAuthorized(AclOperation.Describe, AclResource.Topic, topic);

    /// <summary>
    /// Requires access to an explicitly requested resource. A denial is audited under <paramref name="api"/>.
    /// </summary>
    /// <exception cref="ApiException">The caller is not authorized.</exception>
    internal void Require(ApiKey api, AclOperation operation, AclResource resource, string name)
    {
        if (IsAuthorizedAudited(api, operation, resource, name))
            return;
        var (code, resourceLabel) = resource switch
        {
            AclResource.Topic => (ErrorCode.TopicAuthorizationFailed, $"topic '{name}'"),
            AclResource.Group => (ErrorCode.GroupAuthorizationFailed, $"group '{name}'"),
            AclResource.TransactionalId => (ErrorCode.TransactionalIdAuthorizationFailed, $"transactional id '{name}'"),
            _ => (ErrorCode.ClusterAuthorizationFailed, "the cluster"),
        };
        throw new ApiException(
            StatusCodes.Status403Forbidden,
            code,
            $"Authorization failed: {client.Principal} lacks the permission {operation} on {resourceLabel}."
        );
    }

    /// <exception cref="ApiException">The caller lacks the operation on the cluster.</exception>
    internal void RequireOnCluster(ApiKey api, AclOperation operation) =>
        Require(api, operation, AclResource.Cluster, IAuthorizer.ClusterName);

    internal void Audit(ApiKey api, string resource, string change, ErrorCode outcome) =>
        audit?.Changed(ContextFor(api), resource, change, outcome);

    private RequestContext ContextFor(ApiKey api) =>
        new(new LocalRequest(), client, new RequestHeader { RequestApiKey = api, ClientId = ClientId }, time)
        {
            Route = Route,
        };
}
