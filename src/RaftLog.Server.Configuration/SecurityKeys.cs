using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Configuration;

/// <summary>The configuration keys for authentication and authorization.</summary>
internal static class SecurityKeys
{
    private static readonly (string, ListenerSaslMechanism)[] ListenerMechanisms =
    [
        ("PLAIN", ListenerSaslMechanism.Plain),
        ("SCRAM-SHA-256", ListenerSaslMechanism.ScramSha256),
        ("SCRAM-SHA-512", ListenerSaslMechanism.ScramSha512),
        ("OAUTHBEARER", ListenerSaslMechanism.OAuthBearer),
        ("GSSAPI", ListenerSaslMechanism.Gssapi),
    ];

    internal static readonly OneOf<ListenerSaslMechanism> Mechanism = new(ListenerMechanisms)
    {
        NotSupported = ["AWS_MSK_IAM"],
    };

    internal static readonly OneOf<ListenerSaslMechanism> SourceMechanism = new([
        .. ListenerMechanisms,
        ("AWS_MSK_IAM", ListenerSaslMechanism.AwsMskIam),
    ]);

    internal static SectionKey<BrokerOptions, SecurityOptions> Section() =>
        new(
            "security",
            o => o.Security,
            "Authentication, authorization and auditing.",
            new SectionKey<SecurityOptions, AdministratorOptions>(
                "administrator",
                o => o.Administrator,
                "A bootstrap user for a cluster without users. A stored user of the same name replaces these credentials.",
                Keys<AdministratorOptions>.TextKey(
                    "name",
                    "a name",
                    o => o.Name,
                    (o, v) => o.Name = v,
                    "The user name. Null for no such administrator."
                ),
                Keys<AdministratorOptions>.TextKey(
                    "password",
                    "a password",
                    o => o.Password,
                    (o, v) => o.Password = v,
                    "The password. Better kept in a file, or in the environment."
                ),
                Keys<AdministratorOptions>.TextKey(
                    "passwordFile",
                    "a file",
                    o => o.PasswordFile,
                    (o, v) => o.PasswordFile = v,
                    "A file with the password."
                )
            ),
            new SectionKey<SecurityOptions, AuditOptions>(
                "audit",
                o => o.Audit,
                "A destination for audit events, in addition to the broker log.",
                Keys<AuditOptions>.TextKey(
                    "topic",
                    "a topic",
                    o => o.Topic,
                    (o, v) => o.Topic = v,
                    "A topic that receives authentications, denials and cluster changes as JSON. Null for none."
                )
            ),
            new ValueKey<SecurityOptions, AuthorizerKind>(
                "authorizer",
                new OneOf<AuthorizerKind>(
                    ("none", AuthorizerKind.None),
                    ("observe", AuthorizerKind.Observe),
                    ("acl", AuthorizerKind.Acl)
                ),
                o => o.Authorizer,
                (o, v) => o.Authorizer = v,
                "ACL enforcement. `acl` denies any operation that no ACL allows. `observe` allows it, and logs the denial as a dry run. `none` allows everything."
            ),
            new NamesKey<SecurityOptions>(
                "superUsers",
                o => o.SuperUsers,
                "The principals that bypass ACLs, such as `[admin, 'User:CN=ops,O=Acme']`. The administrator always does."
            ),
            new ValueKey<SecurityOptions, bool>(
                "allowEveryoneIfNoAcl",
                new TrueOrFalse(),
                o => o.AllowEveryoneIfNoAcl,
                (o, v) => o.AllowEveryoneIfNoAcl = v,
                "Opens every resource that no ACL matches to all clients: Kafka's `allow.everyone.if.no.acl.found`. That includes the cluster, and with it the ACLs."
            )
        );

    internal static void AddErrors(SecurityOptions security, ConfigErrors errors)
    {
        if (security.Audit.Topic is not { } topic)
            return;
        if ((TopicNames.IsInternal(topic) ? $"{topic} is an internal topic" : TopicNames.Check(topic)) is { } problem)
            errors.Add("security.audit.topic", $"cannot receive events; choose another name: {problem}");
    }

    internal static SectionKey<ListenerOptions, ListenerSaslOptions> Sasl() =>
        new(
            "sasl",
            o => o.Sasl,
            "SASL authentication. Only with `security: saslTls` or `saslPlaintext`.",
            new ValueListKey<ListenerSaslOptions, ListenerSaslMechanism>(
                "mechanisms",
                Mechanism,
                o => o.Mechanisms,
                "The enabled SASL mechanisms. With `PLAIN` the password itself crosses the network."
            ),
            new ValueKey<ListenerSaslOptions, TimeSpan?>(
                "sessionLifetime",
                new Optional<TimeSpan>(new Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(365))),
                o => o.SessionLifetime,
                (o, v) => o.SessionLifetime = v,
                "The time until a client must re-authenticate with its current credentials (KIP-368); clients that cannot do this reconnect. Null for as long as the connection."
            ),
            OAuth<ListenerSaslOptions>(
                o => o.OAuth,
                "Which tokens (JWT) are accepted with `OAUTHBEARER`. The issuer and an audience are required then. Without `jwksFile` and `jwksUrl`, OpenID Connect discovery at the issuer finds the keys."
            ),
            KerberosKeys.Section()
        );

    internal static SectionKey<TOwner, ListenerOAuthOptions> OAuth<TOwner>(
        Func<TOwner, ListenerOAuthOptions> get,
        string doc
    ) =>
        new(
            "oauth",
            get,
            doc,
            [
                Keys<ListenerOAuthOptions>.TextKey(
                    "issuer",
                    "an issuer",
                    o => o.Issuer,
                    (o, v) => o.Issuer = v,
                    "The required `iss` claim."
                ),
                Keys<ListenerOAuthOptions>.TextKey(
                    "audience",
                    "an audience",
                    o => o.Audience,
                    (o, v) => o.Audience = v,
                    "The required `aud` claim."
                ),
                new NamesKey<ListenerOAuthOptions>(
                    "audiences",
                    o => o.Audiences,
                    "Several audiences, beside or instead of `audience`. A token must name one of them."
                ),
                ClaimKey(
                    "audienceClaim",
                    o => o.AudienceClaim,
                    (o, v) => o.AudienceClaim = v,
                    "The claim that holds the audience. Use `client_id` for Amazon Cognito's access tokens."
                ),
                .. JwksKeys(),
                ClaimKey(
                    "nameClaim",
                    o => o.NameClaim,
                    (o, v) => o.NameClaim = v,
                    "The claim that holds the user's name."
                ),
                Keys<ListenerOAuthOptions>.TextKey(
                    "groupsClaim",
                    "a claim",
                    o => o.GroupsClaim,
                    (o, v) => o.GroupsClaim = v,
                    "The claim that lists the user's groups, which `Group:NAME` ACLs match. Dots lead to a nested claim, as in Keycloak's `realm_access.roles`. Null for no groups."
                ),
                new ValueKey<ListenerOAuthOptions, TimeSpan>(
                    "clockSkew",
                    new Duration(TimeSpan.Zero, TimeSpan.FromMinutes(10)),
                    o => o.ClockSkew,
                    (o, v) => o.ClockSkew = v,
                    "The tolerated clock skew between the issuer and the broker."
                ),
            ]
        );

    private static ConfigKey<ListenerOAuthOptions>[] JwksKeys() =>
        [
            Keys<ListenerOAuthOptions>.TextKey(
                "jwksFile",
                "a file",
                o => o.JwksFile,
                (o, v) => o.JwksFile = v,
                "A file with the issuer's public keys, as a JWK set. A changed file is reloaded within seconds."
            ),
            Keys<ListenerOAuthOptions>.TextKey(
                "jwksUrl",
                "an address",
                o => o.JwksUrl,
                (o, v) => o.JwksUrl = v,
                "The issuer's `jwks_uri`, instead of `jwksFile`. `https`, or `http` on this machine."
            ),
            Keys<ListenerOAuthOptions>.TextKey(
                "jwksTokenFile",
                "a file",
                o => o.JwksTokenFile,
                (o, v) => o.JwksTokenFile = v,
                "A file with a bearer token for the discovery and JWKS requests, which Kubernetes' own issuer requires. It is read for each request."
            ),
        ];

    private static ValueKey<ListenerOAuthOptions, string> ClaimKey(
        string name,
        Func<ListenerOAuthOptions, string> get,
        Action<ListenerOAuthOptions, string> set,
        string doc
    ) => new(name, new Text("a claim"), get, set, doc);
}
