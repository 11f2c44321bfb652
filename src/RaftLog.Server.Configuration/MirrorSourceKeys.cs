using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.MirrorSourceOptions>;
using KeyUse = (string Key, string? Value, bool IsUsed, bool IsRequired, string Reason);
using Registry = RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.MirrorSourceRegistryOptions>;
using Sasl = RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.MirrorSourceSaslOptions>;
using Tls = RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.MirrorSourceTlsOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>mirrorSources</c>, and the constraints between them.</summary>
internal static class MirrorSourceKeys
{
    internal const string Name = "mirrorSources";

    private static readonly Text AwsRegion = new("an AWS region, such as eu-west-1", static text =>
        text.Length > 0 && text.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
    );

    internal static ListKey<BrokerOptions, MirrorSourceOptions> Section() =>
        new(
            Name,
            o => o.MirrorSources,
            "The clusters that `raftlog mirror` may copy topics from; the same on every broker. A broker connects to no other source, and to none before a mirror is checked or started.",
            new ValueKey<MirrorSourceOptions, string>(
                "name",
                new Text("a name of letters, digits, hyphens and underscores", static text =>
                    text.Length > 0 && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
                ),
                o => o.Name,
                (o, v) => o.Name = v,
                "The name in commands, logs and metrics."
            )
            {
                IsRequired = true,
            },
            new ValueKey<MirrorSourceOptions, string>(
                "bootstrapServers",
                new Text("a comma-separated list of host:port", static text =>
                    text.Split(',', StringSplitOptions.TrimEntries)
                        .All(static each => HostAddress.TrySplit(each, out _, out _))
                )
                {
                    MayContainSecret = true,
                },
                o => o.BootstrapServers,
                (o, v) => o.BootstrapServers = v,
                "Some of the source's brokers."
            )
            {
                IsRequired = true,
            },
            Key(
                "security",
                ListenerKeys.Security,
                o => o.Security,
                (o, v) => o.Security = v,
                "The security protocol of the source's listener."
            ),
            TlsSection(),
            SaslSection(),
            RegistrySection()
        );

    internal static void AddErrors(BrokerOptions options, ConfigErrors errors)
    {
        var registries = options.MirrorSources.Index().Where(static each => each.Item.SchemaRegistry.Url is not null);
        foreach (var (index, _) in registries.Skip(1))
            errors.Add(
                $"{Name}.{index}.schemaRegistry.url",
                "is set for a second source, but the ids of two registries would collide"
            );
        foreach (var (index, source) in options.MirrorSources.Index())
        {
            var (path, tls) = ($"{Name}.{index}", source.Tls);
            var first = options.MirrorSources.FindIndex(each => each.Name == source.Name);
            if (first < index && errors.IsValid($"{path}.name"))
                errors.Add($"{path}.name", $"'{source.Name}' is already the name of {Name}.{first}");
            var security = $"{path}.security is {ListenerKeys.Security.Format(source.Security)}";
            var usesTls = source.Security.IsEncrypted();
            var (registry, usesRegistry) = (source.SchemaRegistry, source.SchemaRegistry.Url is not null);
            var url = $"{path}.schemaRegistry.url is {(usesRegistry ? "set" : "not set")}";
            var usesPassword = usesRegistry && registry.Username is not null;
            var user = $"{path}.schemaRegistry.username is {(usesPassword ? "set" : "not set")}";
            KeyUse[] keys =
            [
                ("tls.ca", tls.Ca, usesTls, false, security),
                (
                    "tls.certificate",
                    tls.Certificate,
                    usesTls,
                    tls.Key is not null,
                    usesTls ? $"{path}.tls.key is set" : security
                ),
                ("tls.key", tls.Key, usesTls, false, security),
                .. SaslUsesOf(source, path, security),
                ("schemaRegistry.ca", registry.Ca, usesRegistry, false, url),
                ("schemaRegistry.username", registry.Username, usesRegistry, false, url),
                ("schemaRegistry.passwordFile", registry.PasswordFile, usesPassword, true, usesRegistry ? user : url),
            ];
            foreach (var (key, value, isUsed, isRequired, reason) in keys)
            {
                if (isUsed && isRequired && value is null && errors.IsValid($"{path}.{key}"))
                    errors.Add($"{path}.{key}", $"is required because {reason}");
                if (!isUsed && value is not null)
                    errors.Add($"{path}.{key}", $"has no effect, because {reason}");
            }
        }
    }

    private static KeyUse[] SaslUsesOf(MirrorSourceOptions source, string path, string security)
    {
        var sasl = source.Sasl;
        ListenerSaslMechanism? used = source.Security.UsesSasl() ? sasl.Mechanism : null;
        var mechanism = used is null
            ? security
            : $"{path}.sasl.mechanism is {SecurityKeys.SourceMechanism.Format(sasl.Mechanism)}";
        var (usesTokens, usesIam) = (
            used is ListenerSaslMechanism.OAuthBearer,
            used is ListenerSaslMechanism.AwsMskIam
        );
        var usesPassword = used is not (null or ListenerSaslMechanism.Gssapi);
        var needsPassword = !usesIam || (sasl.Username ?? sasl.PasswordFile) is not null;
        var password =
            usesIam ? "static AWS keys need both sasl.username and sasl.passwordFile"
            : usesPassword ? security
            : mechanism;
        return
        [
            ("sasl.username", sasl.Username, usesPassword, needsPassword, password),
            ("sasl.passwordFile", sasl.PasswordFile, usesPassword, needsPassword, password),
            ("sasl.tokenUrl", sasl.TokenUrl, usesTokens, true, mechanism),
            ("sasl.scope", sasl.Scope, usesTokens, false, mechanism),
            (
                "sasl.kerberosServiceName",
                sasl.KerberosServiceName,
                used is ListenerSaslMechanism.Gssapi,
                false,
                mechanism
            ),
            ("sasl.region", sasl.Region, usesIam, true, mechanism),
            ("sasl.roleArn", sasl.RoleArn, usesIam, false, mechanism),
        ];
    }

    private static SectionKey<MirrorSourceOptions, MirrorSourceTlsOptions> TlsSection() =>
        new(
            "tls",
            o => o.Tls,
            "For `tls` and `saslTls`. The next connection uses renewed files.",
            Tls.FileKey("ca", o => o.Ca, (o, v) => o.Ca = v, "The trusted authorities, PEM. Null trusts the system's."),
            Tls.FileKey(
                "certificate",
                o => o.Certificate,
                (o, v) => o.Certificate = v,
                "The client certificate for mutual TLS, PEM, followed by any intermediate ones."
            ),
            Tls.FileKey("key", o => o.Key, (o, v) => o.Key = v, "Its private key, PEM, not encrypted.")
        );

    private static SectionKey<MirrorSourceOptions, MirrorSourceRegistryOptions> RegistrySection() =>
        new(
            "schemaRegistry",
            o => o.SchemaRegistry,
            "The registry whose schemas the mirror copies. At most one source can have it.",
            Registry.Key(
                "url",
                new OptionalText(
                    new Text("an http or https URL without credentials", static text =>
                        Uri.TryCreate(text, UriKind.Absolute, out var url)
                        && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
                    )
                    {
                        MayContainSecret = true,
                    }
                ),
                o => o.Url,
                (o, v) => o.Url = v,
                "Any registry with Confluent's REST API. Null copies no schemas."
            ),
            Registry.FileKey(
                "ca",
                o => o.Ca,
                (o, v) => o.Ca = v,
                "The trusted authorities, PEM. Null trusts the system's."
            ),
            Registry.TextKey(
                "username",
                "a name",
                o => o.Username,
                (o, v) => o.Username = v,
                "The user or API key for HTTP Basic authentication. An http URL sends its password in clear text."
            ),
            Registry.FileKey(
                "passwordFile",
                o => o.PasswordFile,
                (o, v) => o.PasswordFile = v,
                "A file with the password. A change takes effect within seconds."
            ),
            new NamesKey<MirrorSourceRegistryOptions>(
                "excludedSubjects",
                o => o.ExcludedSubjects,
                "The subjects to leave out; `*` matches any text. Their ids are still reserved."
            )
        );

    private static SectionKey<MirrorSourceOptions, MirrorSourceSaslOptions> SaslSection() =>
        new(
            "sasl",
            o => o.Sasl,
            "For `saslTls` and `saslPlaintext`.",
            Sasl.Key(
                "mechanism",
                SecurityKeys.SourceMechanism,
                o => o.Mechanism,
                (o, v) => o.Mechanism = v,
                "The SASL mechanism. `GSSAPI` uses the keytab that the variable `KRB5_CLIENT_KTNAME` names."
            ),
            Sasl.TextKey(
                "username",
                "a name",
                o => o.Username,
                (o, v) => o.Username = v,
                "The user at the source, the client id with `OAUTHBEARER`, or an access key id with `AWS_MSK_IAM`. There, null selects the AWS SDK's default credentials."
            ),
            Sasl.FileKey(
                "passwordFile",
                o => o.PasswordFile,
                (o, v) => o.PasswordFile = v,
                "A file with the password, the client secret or the secret access key. A change takes effect within seconds."
            ),
            Sasl.Key(
                "tokenUrl",
                new OptionalText(
                    new Text("an https URL without credentials (http only for localhost)", KeyUrl.IsSafe)
                    {
                        MayContainSecret = true,
                    }
                ),
                o => o.TokenUrl,
                (o, v) => o.TokenUrl = v,
                "The issuer's token endpoint, for `OAUTHBEARER` with the client credentials grant."
            ),
            Sasl.TextKey(
                "scope",
                "text",
                o => o.Scope,
                (o, v) => o.Scope = v,
                "The OAuth scopes to request, separated by spaces."
            ),
            Sasl.Key(
                "kerberosServiceName",
                new OptionalText(KerberosKeys.ServiceName),
                o => o.KerberosServiceName,
                (o, v) => o.KerberosServiceName = v,
                "The source's service name, for `GSSAPI`. Null means `kafka`."
            ),
            Sasl.Key(
                "region",
                new OptionalText(AwsRegion),
                o => o.Region,
                (o, v) => o.Region = v,
                "The region of the MSK cluster, for `AWS_MSK_IAM`."
            ),
            Sasl.TextKey(
                "roleArn",
                "an ARN",
                o => o.RoleArn,
                (o, v) => o.RoleArn = v,
                "An IAM role to assume, for `AWS_MSK_IAM`."
            )
        );
}
