namespace RaftLog.Client.Tests.Security;

/// <summary>Apache Kafka configuration for TLS, mutual TLS and SASL listeners.</summary>
internal sealed class KafkaSecurity : IDisposable
{
    internal const string Username = "alice";
    internal const string Password = "alice-secret";

    private readonly string _store;

    internal KafkaSecurity() => _store = Certificates.Issue("kafka", "localhost");

    internal CertificateFolder Certificates { get; } = new();

    /// <summary>A port with TLS.</summary>
    internal int TlsPort { get; init; }

    /// <summary>A port with mutual TLS.</summary>
    internal int MutualPort { get; init; }

    /// <summary>A port with TLS and SASL.</summary>
    internal int SaslPort { get; init; }

    /// <summary>The suffix for <c>listeners</c> and <c>advertised.listeners</c>.</summary>
    internal string Listeners =>
        $",TLS://localhost:{TlsPort},MUTUAL://localhost:{MutualPort},LOGIN://localhost:{SaslPort}";

    /// <summary>The suffix for <c>listener.security.protocol.map</c>.</summary>
    internal static string Protocols => ",TLS:SSL,MUTUAL:SSL,LOGIN:SASL_SSL";

    /// <summary>Arguments that make Kafka's storage format tool create the users.</summary>
    internal static string[] Users =>
        [
            "--add-scram",
            $"SCRAM-SHA-256=[name={Username},password={Password}]",
            "--add-scram",
            $"SCRAM-SHA-512=[name={Username},password={Password}]",
        ];

    /// <summary>Further lines of <c>server.properties</c>.</summary>
    internal string[] Lines
    {
        get
        {
            const string Security = "org.apache.kafka.common.security";
            return
            [
                "ssl.keystore.type=PEM",
                $"ssl.keystore.location={_store}",
                "ssl.truststore.type=PEM",
                $"ssl.truststore.location={Certificates.CaFile}",
                "listener.name.mutual.ssl.client.auth=required",
                "listener.name.login.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
                $"listener.name.login.plain.sasl.jaas.config={Security}.plain.PlainLoginModule required user_{Username}=\"{Password}\";",
                $"listener.name.login.scram-sha-256.sasl.jaas.config={Security}.scram.ScramLoginModule required;",
                $"listener.name.login.scram-sha-512.sasl.jaas.config={Security}.scram.ScramLoginModule required;",
                $"listener.name.login.oauthbearer.sasl.jaas.config={Security}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"kafka\";",
                "listener.name.login.scram-sha-512.connections.max.reauth.ms=2000",
            ];
        }
    }

    public void Dispose() => Certificates.Dispose();
}
