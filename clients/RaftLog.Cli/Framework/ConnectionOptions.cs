namespace RaftLog.Cli;

/// <summary>
/// The connection options. None takes a secret, because command lines are visible to all users of a machine.
/// </summary>
internal sealed class ConnectionOptions
{
    internal Setting BootstrapServers { get; } =
        new(
            Values.Text(
                "--bootstrap-servers",
                "HOST:PORT",
                "Comma-separated broker addresses. Default: localhost:9092.",
                "-b",
                "--bootstrap-server",
                "--brokers",
                "--broker-list"
            )
        );

    internal Setting AdminUrl { get; } =
        new(
            Values.Text(
                "--admin-url",
                "URL",
                "RaftLog's admin endpoint. Default: the URL that a broker advertises, or port 9644 on the bootstrap servers."
            )
        );

    internal Setting SchemaRegistryUrl { get; } =
        new(
            Values.Text(
                "--schema-registry-url",
                "URL",
                "The schema registry. Default: the URL that a broker advertises."
            )
        );

    internal Setting Tls { get; } =
        Switch("--tls", "Connect with TLS. Implied by --tls-ca, --tls-cert and --tls-server-name.");

    internal Setting TlsCa { get; } =
        File("--tls-ca", "CA certificates (PEM) to trust instead of the system trust store.");

    internal Setting TlsCert { get; } = File("--tls-cert", "The client certificate (PEM or PKCS#12).");

    internal Setting TlsKey { get; } = File("--tls-key", "The client certificate's private key (PEM).");

    internal Setting TlsKeyPasswordFile { get; } =
        File(
            "--tls-key-password-file",
            "A file with the private key's password. Alternatively, set RAFTLOG_TLS_KEY_PASSWORD."
        );

    internal Setting TlsServerName { get; } =
        new(
            Values.Text(
                "--tls-server-name",
                "NAME",
                "The name to expect in broker certificates. Default: the broker's host name."
            )
        );

    internal Setting SaslUser { get; } =
        new(Values.Text("--sasl-user", "NAME", "The user name for SASL authentication."));

    internal Setting SaslPasswordFile { get; } =
        File(
            "--sasl-password-file",
            "A file with the SASL password. Alternatively, set RAFTLOG_SASL_PASSWORD or enter the password at the prompt."
        );

    internal Setting SaslMechanism { get; } =
        new(
            Values.Text(
                "--sasl-mechanism",
                "NAME",
                "SCRAM-SHA-512 (the default), SCRAM-SHA-256, PLAIN, OAUTHBEARER, or GSSAPI with your Kerberos ticket."
            )
        );

    internal Setting SaslKerberosServiceName { get; } =
        new(
            Values.Text("--sasl-kerberos-service-name", "NAME", "The brokers' service name for GSSAPI. Default: kafka.")
        );

    internal Setting SaslTokenFile { get; } =
        File("--sasl-token-file", "A file with the OAUTHBEARER token. Alternatively, set RAFTLOG_SASL_TOKEN.");

    internal Setting AllowUnencryptedSecrets { get; } =
        Switch("--allow-unencrypted-secrets", "Allow sending a password or token in clear text, without TLS.");

    internal Option<string?> Profile { get; } =
        Values.Text("--profile", "NAME", "Use this connection profile instead of the current profile.");

    internal IEnumerable<Setting> All =>
        [
            BootstrapServers,
            AdminUrl,
            SchemaRegistryUrl,
            Tls,
            TlsCa,
            TlsCert,
            TlsKey,
            TlsKeyPasswordFile,
            TlsServerName,
            SaslUser,
            SaslPasswordFile,
            SaslMechanism,
            SaslTokenFile,
            SaslKerberosServiceName,
            AllowUnencryptedSecrets,
        ];

    private static Setting Switch(string name, string description) =>
        new(new Option<bool>(name) { Description = description });

    private static Setting File(string name, string description) =>
        new(Values.Text(name, "FILE", description), IsFile: true);
}
