using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>The broker's security settings, as the user and ACL routes need them.</summary>
internal sealed class SecurityPolicy(BrokerOptions options)
{
    internal AuthorizerKind Authorizer => options.Security.Authorizer;

    internal bool AllowsEveryoneIfNoAcl => options.Security.AllowEveryoneIfNoAcl;

    /// <summary>
    /// Authorizes a change of users or ACLs. If the broker authenticates its clients, an anonymous caller is denied.
    /// Otherwise <c>admin.anonymous</c> would let that caller issue credentials for the Kafka listeners.
    /// </summary>
    /// <exception cref="ApiException">The caller is not authorized.</exception>
    internal void AuthorizeChange(Caller caller, ApiKey api)
    {
        caller.RequireOnCluster(api, AclOperation.Alter);
        if (caller.Client.Principal != ClientIdentity.Anonymous || !AdminChecks.RequiresAuthentication(options))
            return;
        caller.Audit(api, "cluster", "not authenticated", ErrorCode.ClusterAuthorizationFailed);
        throw new ApiException(
            StatusCodes.Status403Forbidden,
            ErrorCode.ClusterAuthorizationFailed,
            "Anonymous callers cannot change users or ACLs while this broker authenticates its clients. Authenticate as a user."
        );
    }
}
