using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration;

/// <summary>Determines and validates the admin endpoint's authentication requirements.</summary>
internal static class AdminChecks
{
    internal const string Tls = "admin.tls";

    internal const string OAuth = "admin.oauth";

    /// <summary>
    /// True if the endpoint requires authentication: it has a token file or a non-loopback address, and
    /// <c>admin.insecure</c> is not set.
    /// </summary>
    internal static bool EndpointRequiresAuthentication(AdminOptions admin) =>
        !admin.Insecure && (admin.TokenFile is not null || !BrokerOptionsChecks.IsLoopback(admin.Address));

    /// <summary>
    /// True if the admin endpoint or a Kafka listener accepts only authenticated clients, or if <c>admin.oauth</c> is
    /// set. The admin API then requires authentication too.
    /// </summary>
    internal static bool RequiresAuthentication(BrokerOptions options) =>
        EndpointRequiresAuthentication(options.Admin)
        || options.Admin.OAuth.Issuer is not null
        || options.Listeners.Exists(static listener =>
            listener.Security.UsesSasl() || listener.Tls.ClientAuth == TlsClientAuth.Require
        );

    internal static void AddErrors(BrokerOptions options, ConfigErrors errors)
    {
        var admin = options.Admin;
        if (admin.AnonymousLoopback && errors.IsValid("admin.address") && RequiresAuthentication(options))
            errors.Add(
                "admin.anonymousLoopback",
                "would bypass the authentication that the admin endpoint or a listener requires; remove it, and authenticate as a user"
            );
        if (admin.Tls.Certificate is not null)
            ListenerTlsChecks.AddFileErrors(admin.Tls, Tls, errors);
        else if (ListenerTlsChecks.IsSet(admin.Tls) && errors.IsValid($"{Tls}.certificate"))
            errors.Add($"{Tls}.certificate", $"is required because {Tls} is set");

        var hasIssuer = admin.OAuth.Issuer is not null;
        OAuthChecks.AddErrors(
            admin.OAuth,
            OAuth,
            hasIssuer,
            $"{OAuth}.issuer is {(hasIssuer ? "" : "not ")}set",
            errors
        );
        if (
            hasIssuer
            && admin is { Insecure: true, Tls.Certificate: null }
            && !BrokerOptionsChecks.IsLoopback(admin.Address)
        )
            errors.Add(
                $"{OAuth}.issuer",
                $"has no effect, because tokens are accepted only over TLS or on loopback; set {Tls}"
            );

        if (admin.Insecure && admin.TokenFile is not null)
            errors.Add(
                "admin.tokenFile",
                "has no effect while admin.insecure disables authentication; remove one of them"
            );
        if (admin.Anonymous && errors.IsValid("admin.address") && EndpointRequiresAuthentication(admin))
            errors.Add(
                "admin.anonymous",
                "has no effect while the endpoint requires authentication; remove admin.tokenFile, and set admin.insecure: true unless the address is loopback"
            );
        if (
            admin.Insecure
            || admin.Tls.Certificate is not null
            || BrokerOptionsChecks.IsLoopback(admin.Address)
            || !errors.IsValid("admin.address")
            || !errors.IsValid(Tls)
        )
            return;
        errors.Add(
            "admin.address",
            $"{admin.Address} is not loopback, so authentication requires TLS; set {Tls}, or disable authentication with admin.insecure: true for metrics and health, and also admin.anonymous: true for the console"
        );
    }
}
