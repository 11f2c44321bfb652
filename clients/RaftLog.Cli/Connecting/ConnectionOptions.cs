namespace RaftLog.Cli;

/// <summary>The connection options. None takes a secret, because command lines are visible to all users of a machine.</summary>
internal sealed class ConnectionOptions
{
    internal Setting BootstrapServers { get; } = new(Values.Text("--bootstrap-servers", "HOST:PORT", "Some brokers, separated by commas; localhost:9092 by default.", "-b"));

    internal Setting AdminUrl { get; } = new(Values.Text("--admin-url", "URL", "RaftLog's admin endpoint; port 9644 of the first broker by default."));

    internal Setting Tls { get; } = Switch("--tls", "Encrypt connections. The other --tls options imply it.");

    internal Setting TlsCa { get; } = File("--tls-ca", "The authorities to believe (PEM) instead of this machine's.");

    internal Setting TlsCert { get; } = File("--tls-cert", "Your own certificate (PEM or PKCS#12).");

    internal Setting TlsKey { get; } = File("--tls-key", "Its private key (PEM).");

    internal Setting TlsKeyPasswordFile { get; } = File("--tls-key-password-file", "The password of that key; or set RAFTLOG_TLS_KEY_PASSWORD.");

    internal Setting TlsServerName { get; } = new(Values.Text("--tls-server-name", "NAME", "The name in the brokers' certificates, if not their host's."));

    internal Setting SaslUser { get; } = new(Values.Text("--sasl-user", "NAME", "Log in as this user."));

    internal Setting SaslPasswordFile { get; } = File("--sasl-password-file", "The user's password; or set RAFTLOG_SASL_PASSWORD, or be asked.");

    internal Setting SaslMechanism { get; } = new(Values.Text("--sasl-mechanism", "NAME", "SCRAM-SHA-512 (the default), SCRAM-SHA-256, PLAIN or OAUTHBEARER."));

    internal Setting SaslTokenFile { get; } = File("--sasl-token-file", "A token for OAUTHBEARER; or set RAFTLOG_SASL_TOKEN.");

    internal Setting AllowUnencryptedSecrets { get; } = Switch("--allow-unencrypted-secrets", "Send a password or a token itself although there is no TLS.");

    internal Option<string?> Profile { get; } = Values.Text("--profile", "NAME", "Take these settings from a profile other than the current one.");

    internal IEnumerable<Setting> All =>
    [
        BootstrapServers, AdminUrl, Tls, TlsCa, TlsCert, TlsKey, TlsKeyPasswordFile, TlsServerName,
        SaslUser, SaslPasswordFile, SaslMechanism, SaslTokenFile, AllowUnencryptedSecrets,
    ];

    private static Setting Switch(string name, string description) => new(new Option<bool>(name) { Description = description });

    private static Setting File(string name, string description) => new(Values.Text(name, "FILE", description), IsFile: true);
}
