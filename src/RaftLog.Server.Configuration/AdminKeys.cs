using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.AdminOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>admin</c>.</summary>
internal static class AdminKeys
{
    internal static SectionKey<BrokerOptions, AdminOptions> Section() =>
        new(
            "admin",
            o => o.Admin,
            "The HTTP endpoint: `/metrics`, `/healthz`, `/readyz`, `/startupz`, `/restartz`, the API at `/api/v1`, and the console.",
            Key(
                "address",
                AddressTypes.BindAddress,
                o => o.Address,
                (o, v) => o.Address = v,
                "The IP address to listen on, or `localhost`. Anything but loopback needs `admin.tls` or `admin.insecure: true`."
            ),
            Key("port", AddressTypes.Port, o => o.Port, (o, v) => o.Port = v, "The port; 0 picks a free one."),
            Flag(
                "insecure",
                o => o.Insecure,
                (o, v) => o.Insecure = v,
                "Serves metrics and health without authentication, also at an address other than loopback."
            ),
            Flag(
                "anonymous",
                o => o.Anonymous,
                (o, v) => o.Anonymous = v,
                "On an endpoint without authentication, lets any client use the API and the console as `User:ANONYMOUS`, records and changes included. By default that is allowed only on loopback, and only while no listener authenticates its clients."
            ),
            Flag(
                "anonymousLoopback",
                o => o.AnonymousLoopback,
                (o, v) => o.AnonymousLoopback = v,
                "Like `admin.anonymous`, but only for connections over loopback, such as those of `kubectl exec` and `kubectl port-forward`. Do not set it behind a proxy on the same host."
            ),
            Flag("console", o => o.Console, (o, v) => o.Console = v, "Whether browsers get the web console at `/`."),
            ListenerTlsKeys.Section<AdminOptions>(
                o => o.Tls,
                "The endpoint's certificate, which enables HTTPS. Renewed files are reloaded within seconds."
            ),
            FileKey(
                "tokenFile",
                o => o.TokenFile,
                (o, v) => o.TokenFile = v,
                "A file with a token of at least 16 characters. A client that sends it (`Authorization: Bearer`) can read metrics and health. Authentication is then required, even on loopback. A changed file is reloaded within seconds."
            ),
            SecurityKeys.OAuth<AdminOptions>(
                o => o.OAuth,
                "Which OIDC bearer tokens (JWT) the endpoint accepts. Setting the issuer makes the admin API require authentication. By default, the endpoint accepts the same tokens as the `OAUTHBEARER` listeners."
            ),
            new NotSupportedKey<AdminOptions>("auth", "configure authentication with admin.tls and admin.tokenFile")
        );
}
