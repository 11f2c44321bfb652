using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Connections;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Handlers;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi;

/// <summary>Who asks the API, and what the authorizer of Kafka's requests lets them do. For one request, one thread at a time.</summary>
internal sealed class Caller(ClientIdentity client, HandlerServices services)
{
    /// <summary>The <c>client.id</c> that quotas and the audit trail know the API by.</summary>
    internal const string ClientId = "raftlog-admin-api";

    private RequestContext? _listing;

    internal ClientIdentity Client => client;

    /// <summary>Lines of the log name users, addresses and whatever they touched, so they are for those who could give themselves every permission.</summary>
    internal bool MayReadLog() => May(AclOperation.Alter, AclResource.Cluster, IAuthorizer.ClusterName);

    /// <summary>For what is left out of an answer without a word.</summary>
    internal bool May(AclOperation operation, AclResource resource, string name) =>
        services.Authorizer.Allows(_listing ??= As(ApiKey.Metadata), operation, resource, name, OnRefusal.LeaveOut);

    internal bool Sees(string topic) => May(AclOperation.Describe, AclResource.Topic, topic);

    /// <summary>For what was asked for by name. A refusal is audited as one of <paramref name="api"/>.</summary>
    /// <exception cref="ApiException">The caller may not.</exception>
    internal void Require(ApiKey api, AclOperation operation, AclResource resource, string name)
    {
        if (services.Authorizer.Allows(As(api), operation, resource, name)) return;
        var (code, what) = resource switch
        {
            AclResource.Topic => (ErrorCode.TopicAuthorizationFailed, $"topic '{name}'"),
            AclResource.Group => (ErrorCode.GroupAuthorizationFailed, $"group '{name}'"),
            _ => (ErrorCode.ClusterAuthorizationFailed, "the cluster"),
        };
        throw new ApiException(StatusCodes.Status403Forbidden, code, $"That takes the permission {operation} on {what}, which {client.Principal} lacks.");
    }

    /// <summary>Notes a change, or the attempt, in the audit trail.</summary>
    internal void Audit(ApiKey api, string resource, string change, ErrorCode outcome) => services.Audit?.Changed(As(api), resource, change, outcome);

    private RequestContext As(ApiKey api) => new(new Attempt(), client, new RequestHeader { RequestApiKey = api, ClientId = ClientId }, services.Time);
}
