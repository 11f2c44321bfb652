using RaftLog.Client;
using RaftLog.Client.Connections;
using RaftLog.Client.Connections.Security;
using RaftLog.S3;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Mirroring.Sources;

/// <summary>Converts an item of <c>mirrorSources</c> to the options of a client.</summary>
internal static class SourceClientOptions
{
    /// <summary>The source's operators can set a quota for this <c>client.id</c>.</summary>
    private const string ClientId = "raftlog-mirror";

    /// <summary>Each round starts over, so a call need not retry for long.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <param name="path">The item's key, for errors.</param>
    /// <returns>The options, and the parts that keep their credentials current until they are disposed.</returns>
    /// <exception cref="BrokerStartException">A file cannot be read.</exception>
    internal static (RaftLogClientOptions Options, List<IDisposable> Renewals) Of(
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
        if (!source.Security.UsesSasl())
            return (options, []);
        var credentials = options.Sasl = SaslOf(sasl);
        if (sasl.Mechanism == ListenerSaslMechanism.Gssapi)
            GssapiConversation.CheckTicketCache(services.Logger);
        List<IDisposable> renewals = [];
        if (sasl.Mechanism == ListenerSaslMechanism.AwsMskIam)
        {
            // Validation guarantees the region, and the user name if there is a secret.
            Func<(string, string)>? keys = secret is null ? null : () => (sasl.Username!, secret.Value);
            var signer = new MskTokenSigner(
                new(sasl.Region!, keys, sasl.RoleArn, $"{path}.sasl.roleArn"),
                services.Calendar
            );
            credentials.TokenProvider = ct => SignAsync(signer, ct);
            renewals.Add(signer);
        }

        SetSecret();
        if (secret is not null)
            renewals.Add(secret.Watch(services.Time, SetSecret));
        return (options, renewals);

        void SetSecret()
        {
            credentials.Password = secret?.Value;
            credentials.Oidc?.ClientSecret = secret?.Value;
        }
    }

    private static async ValueTask<string> SignAsync(MskTokenSigner signer, CancellationToken ct)
    {
        try
        {
            return await signer.SignAsync(ct);
        }
        catch (ObjectStoreException e)
        {
            throw new CallFailedException(
                new Problem(ErrorCode.NetworkException, Detail: e.Message),
                mayHaveArrived: false
            );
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
                ListenerSaslMechanism.Gssapi => SaslMechanism.Gssapi,
                _ => SaslMechanism.OAuthBearer,
            },
            Username = sasl.Username,
            KerberosServiceName = sasl.KerberosServiceName,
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
