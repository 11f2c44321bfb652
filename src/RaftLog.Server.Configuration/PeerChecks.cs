using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration;

/// <summary>
/// Validates inter-broker authentication. Brokers forward requests with the client's principal, so an attacker who
/// impersonates a broker can act as any user.
/// </summary>
internal static class PeerChecks
{
    private const string Secret = "cluster.secretFile";
    private const string Authorizer = "security.authorizer";

    /// <summary>Requires inter-broker authentication if clients use SASL or ACLs.</summary>
    internal static void AddErrors(BrokerOptions options, ConfigErrors errors)
    {
        var tls = options.Cluster.Listener.Tls;
        var hasTls = tls is not { Certificate: null, Key: null, Ca: null }; // partial settings are reported separately
        var isProtected = options.Cluster.SecretFile is not null || (hasTls && tls.Required);
        if (
            isProtected
            || !PeerListener.AcceptsRemoteConnections(options)
            || !errors.IsValid(Secret)
            || ReasonIn(options) is not var (key, reason)
        )
            return;
        errors.Add(
            errors.OriginOf(key),
            Secret,
            $"is required because {reason}, and any host that reaches the peer port could impersonate a broker and act as any user; set it to a file with a shared secret, or "
                + (hasTls ? "remove cluster.listener.tls.required: false" : "set cluster.listener.tls")
        );
    }

    private static (string Key, string Reason)? ReasonIn(BrokerOptions options)
    {
        var first = options.Listeners.FindIndex(static listener => listener.Security.UsesSasl());
        if (first >= 0)
            return ($"listeners.{first}.security", "a listener uses SASL");
        return options.Security.Authorizer == AuthorizerKind.Acl
            ? (Authorizer, $"ACLs are enforced ({Authorizer}: acl)")
            : null;
    }
}
