using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// Fails startup if a variable would enforce a security setting or limit in Kafka but has no effect here.
/// </summary>
internal static class KafkaProtections
{
    private const string ListenerPrefix = "listener.name.";
    private const string Unlimited = "2147483647";
    private const string Quota = "set a quota with raftlog quota set";
    private const string Acls = "restrict clients with ACLs (security.authorizer)";

    /// <summary>Kafka lets a listener's SASL configs differ by mechanism.</summary>
    private static readonly string[] MechanismPrefixes =
    [
        "",
        "plain.",
        "scram.sha.256.",
        "scram.sha.512.",
        "oauthbearer.",
        "gssapi.",
    ];

    private static readonly Protection[] All =
    [
        new("ssl.cipher.suites", "cipher suites come from the system's OpenSSL configuration", HasTls),
        new("ssl.enabled.protocols", "set listeners.N.tls.minVersion", static (o, v) =>
            HasTls(o, v) && !AllowsTls12(v) && !o.Listeners.TrueForAll(IsTls13)
        ),
        new("ssl.client.auth", "set listeners.N.tls.clientAuth", static (o, v) =>
            Is(v, "required") && o.Listeners.Exists(AcceptsAnonymousTls)
        ),
        new("ssl.principal.mapping.rules", "set listeners.N.tls.principalRules", static (o, v) =>
            !Is(v, "DEFAULT") && o.Listeners.Exists(MapsNoPrincipal)
        ),
        new("sasl.kerberos.principal.to.local.rules", "set listeners.N.sasl.kerberos.principalRules", static (o, v) =>
            !Is(v, "DEFAULT") && KerberosOf(o).Any(static each => each.PrincipalRules is ["DEFAULT"])
        ),
        new("sasl.kerberos.service.name", "set listeners.N.sasl.kerberos.serviceName", static (o, v) =>
            KerberosOf(o).Any(each => each.ServiceName != v.Value)
        ),
        new("sasl.oauthbearer.sub.claim.name", "set listeners.N.sasl.oauth.nameClaim", static (o, v) =>
            OAuthOf(o).Any(each => each.NameClaim != v.Value)
        ),
        new("sasl.oauthbearer.expected.issuer", "set listeners.N.sasl.oauth.issuer", static (o, v) =>
            OAuthOf(o).Any(each => each.Issuer != v.Value)
        ),
        new("sasl.oauthbearer.expected.audience", "set listeners.N.sasl.oauth.audiences", static (o, v) =>
            OAuthOf(o).Any(each => each.Audiences.Append(each.Audience).OfType<string>().Except(v.Items()).Any())
        ),
        new("connections.max.reauth.ms", "set listeners.N.sasl.sessionLifetime", static (o, v) =>
            !Is(v, "0") && o.Listeners.Exists(HasEndlessSessions)
        ),
        new("principal.builder.class", "set listeners.N.tls.principalRules and principalFrom", static (_, v) =>
            !v.Value.EndsWith(".DefaultKafkaPrincipalBuilder", StringComparison.Ordinal)
        ),
        new("create.topic.policy.class.name", Acls),
        new("alter.config.policy.class.name", Acls),
        new("client.quota.callback.class", Quota),
        new("quota.producer.default", Quota),
        new("quota.consumer.default", Quota),
        new("max.connection.creation.rate", Quota, static (_, v) => !Is(v, Unlimited)),
        new("max.connections", "network.connectionsMax limits all listeners together", static (_, v) =>
            !Is(v, Unlimited)
        ),
        new("max.connections.per.ip.overrides", "network.connectionsPerIpMax limits all addresses alike"),
    ];

    internal static void AddErrors(KafkaEnvironment environment, BrokerOptions options, ConfigErrors errors)
    {
        // Configs for the controller listener are validated together with cluster.listener.
        List<string> prefixes =
        [
            "",
            .. from listener in options.Listeners
            from mechanism in MechanismPrefixes
            select $"{ListenerPrefix}{KafkaEnvironment.Normalize(listener.Name)}.{mechanism}",
        ];
        foreach (var (config, variable) in environment.UnusedByConfig)
        {
            if (
                Array.Find(All, protection =>
                    prefixes.Exists(prefix => KafkaNameOf(config) == prefix + protection.Config)
                )
                is not { } found
            )
                continue;
            if (found.Applies?.Invoke(options, variable) ?? true)
                errors.Add(
                    variable.Origin,
                    "",
                    $"is a security setting or limit that this broker cannot apply; remove it: {found.Advice}"
                );
        }
    }

    /// <summary>True if a value of <c>ssl.enabled.protocols</c> includes TLS 1.2.</summary>
    internal static bool AllowsTls12(KafkaVariable protocols) =>
        protocols.Items().Contains("TLSv1.2", StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Maps Bitnami's <c>KAFKA_TLS_CLIENT_AUTH</c> and <c>KAFKA_TLS_[LISTENER]_CLIENT_AUTH</c> to Kafka config names.
    /// </summary>
    private static string KafkaNameOf(string config) =>
        config.Split('.') switch
        {
            ["tls", "client", "auth"] => "ssl.client.auth",
            ["tls", .. var listener, "client", "auth"] =>
                $"{ListenerPrefix}{string.Join('.', listener)}.ssl.client.auth",
            _ => config,
        };

    private static bool Is(KafkaVariable variable, string value) =>
        variable.Value.Equals(value, StringComparison.OrdinalIgnoreCase);

    private static bool HasTls(BrokerOptions options, KafkaVariable _) =>
        options.Listeners.Exists(static listener => listener.Security.IsEncrypted());

    private static bool IsTls13(ListenerOptions listener) =>
        !listener.Security.IsEncrypted() || listener.Tls.MinVersion == TlsVersion.Tls13;

    private static bool AcceptsAnonymousTls(ListenerOptions listener) =>
        listener is { Security: ListenerSecurity.Tls, Tls.ClientAuth: not TlsClientAuth.Require };

    private static bool MapsNoPrincipal(ListenerOptions listener) =>
        listener
            is { Security: ListenerSecurity.Tls, Tls: { ClientAuth: not TlsClientAuth.None, PrincipalRules: null } };

    private static IEnumerable<ListenerKerberosOptions> KerberosOf(BrokerOptions options) =>
        options
            .Listeners.Select(static listener => listener.Sasl.Kerberos)
            .Where(static each => each.Keytab is not null);

    private static IEnumerable<ListenerOAuthOptions> OAuthOf(BrokerOptions options) =>
        from listener in options.Listeners
        where listener.Sasl.Mechanisms.Contains(ListenerSaslMechanism.OAuthBearer)
        select listener.Sasl.OAuth;

    private static bool HasEndlessSessions(ListenerOptions listener) =>
        listener.Security.UsesSasl() && listener.Sasl.SessionLifetime is null;

    /// <param name="Config">The Kafka config name.</param>
    /// <param name="Advice">The closest RaftLog equivalent.</param>
    /// <param name="Applies">
    /// Returns false if the variable is irrelevant with these options. Null means that it always applies.
    /// </param>
    private sealed record Protection(
        string Config,
        string Advice,
        Func<BrokerOptions, KafkaVariable, bool>? Applies = null
    );
}
