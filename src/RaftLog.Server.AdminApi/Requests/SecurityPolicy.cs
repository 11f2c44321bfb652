using System.Net;
using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>The broker's security settings, as the routes that change the cluster need them.</summary>
internal sealed class SecurityPolicy(BrokerOptions options)
{
    /// <summary>The changes that <c>admin.anonymous</c> grants regardless of the Kafka listeners.</summary>
    private static readonly string[] AnonymousOperations =
    [
        "createTopic",
        "produceRecord",
        "discardCorruptRanges",
        "moveOffsets",
    ];

    internal AuthorizerKind Authorizer => options.Security.Authorizer;

    internal bool AllowsEveryoneIfNoAcl => options.Security.AllowEveryoneIfNoAcl;

    /// <summary>
    /// Denies an anonymous caller the changes that the Kafka listeners would deny. Otherwise <c>admin.anonymous</c>
    /// would let that caller delete data and issue credentials.
    /// </summary>
    /// <exception cref="ApiException">The caller must authenticate.</exception>
    internal void RestrictAnonymous(Caller caller, ApiRoute route, HttpContext http)
    {
        if (
            caller.Client.Principal != ClientIdentity.Anonymous
            || HttpMethods.IsGet(route.Method)
            || AnonymousOperations.Contains(route.Operation)
            || FindAnonymousDenial(http.Connection.LocalIpAddress ?? IPAddress.None) is not { } reason
        )
            return;
        caller.Audit(
            ApiKey.DescribeCluster,
            $"{route.Method} {http.Request.Path.ToUriComponent()}",
            "not authenticated",
            ErrorCode.ClusterAuthorizationFailed
        );
        throw new ApiException(
            StatusCodes.Status403Forbidden,
            ErrorCode.ClusterAuthorizationFailed,
            $"Anonymous callers cannot make this change, because {reason}"
        );
    }

    /// <summary>Returns the reason to deny a caller that connected to this local address; null to allow it.</summary>
    internal string? FindAnonymousDenial(IPAddress local)
    {
        if (AdminChecks.RequiresAuthentication(options))
            return "this broker authenticates its clients. Authenticate as a user, or use raftlog with --sasl-user.";
        local = local.IsIPv4MappedToIPv6 ? local.MapToIPv4() : local;
        var reachesListener = options
            .Listeners.Select(static listener => HostAddress.ParseIp(listener.Address))
            .Intersect([local, IPAddress.Any, IPAddress.IPv6Any])
            .Any();
        return reachesListener || IPAddress.IsLoopback(local)
            ? null
            : $"no Kafka listener accepts connections at {local}. Connect to localhost on the broker's host, or authenticate as a user.";
    }
}
