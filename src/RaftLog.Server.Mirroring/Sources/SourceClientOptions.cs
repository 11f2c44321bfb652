using RaftLog.Client;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.Mirroring.Sources;

/// <summary>Converts an item of <c>mirrorSources</c> to the options of a client.</summary>
internal static class SourceClientOptions
{
    /// <summary>The source's operators can set a quota for this <c>client.id</c>.</summary>
    private const string ClientId = "raftlog-mirror";

    /// <summary>Each round starts over, so a call need not retry for long.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <param name="path">The item's key, for errors.</param>
    /// <returns>The options, and the watch that keeps their password current until it is disposed.</returns>
    /// <exception cref="BrokerStartException">A file cannot be read.</exception>
    internal static (RaftLogClientOptions Options, IDisposable? Watch) Of(
        MirrorSourceOptions source,
        string path,
        MirrorServices services
    )
    {
        var (tls, sasl) = (source.Tls, source.Sasl);
        var secret = SecretFileChecks.OpenMirrorFiles(source, path, services.Logger);
        var options = new RaftLogClientOptions
        {
            BootstrapServers = source.BootstrapServers,
            ClientId = ClientId,
            CallTimeout = CallTimeout,
            TimeProvider = services.Time,
            NextRandom = services.Random.Next,
            OpenStream = services.Network is { } network ? network.OpenStream : null,
            Tls = source.Security.IsEncrypted()
                ? new()
                {
                    CaFile = tls.Ca,
                    CertificateFile = tls.Certificate,
                    KeyFile = tls.Key,
                }
                : null,
        };
        if (secret is null)
            return (options, null);
        var credentials = options.Sasl = SaslOf(sasl);
        SetSecret();
        return (options, secret.Watch(services.Time, SetSecret));

        void SetSecret()
        {
            credentials.Password = secret.Value;
            credentials.Oidc?.ClientSecret = secret.Value;
        }
    }

    private static SaslOptions SaslOf(MirrorSourceSaslOptions sasl) =>
        new()
        {
            Mechanism = sasl.Mechanism switch
            {
                ListenerSaslMechanism.Plain => SaslMechanism.Plain,
                ListenerSaslMechanism.ScramSha256 => SaslMechanism.ScramSha256,
                ListenerSaslMechanism.ScramSha512 => SaslMechanism.ScramSha512,
                _ => SaslMechanism.OAuthBearer,
            },
            Username = sasl.Username,
            // The operator has chosen between saslTls and saslPlaintext.
            AllowUnencryptedSecrets = true,
            Oidc = sasl.TokenUrl is { } url
                ? new()
                {
                    TokenEndpoint = new Uri(url),
                    ClientId = sasl.Username,
                    Scope = sasl.Scope,
                }
                : null,
        };
}
