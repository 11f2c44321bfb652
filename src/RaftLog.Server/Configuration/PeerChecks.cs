namespace RaftLog.Server.Configuration;

/// <summary>
/// Validates inter-broker authentication. Brokers forward requests with the client's principal, so an attacker who impersonates a broker can act as
/// any user.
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
        if (isProtected || !PeerListener.IsOpen(options) || !errors.IsSound(Secret) || ReasonIn(options) is not var (key, reason)) return;
        errors.Add(
            errors.OriginOf(key),
            Secret,
            $"is required because {reason}, and whoever reaches the peer port could pose as a broker and act as any user; name a file with a secret here, or "
            + (hasTls ? "take cluster.listener.tls.required: false away" : "set cluster.listener.tls"));
    }

    private static (string Key, string Reason)? ReasonIn(BrokerOptions options)
    {
        var first = options.Listeners.FindIndex(static listener => listener.Security.WantsLogins());
        if (first >= 0) return ($"listeners.{first}.security", "clients log in");
        return options.Security.Authorizer == AuthorizerKind.Acl ? (Authorizer, $"clients need permissions ({Authorizer}: acl)") : null;
    }
}
