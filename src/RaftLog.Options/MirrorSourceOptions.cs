namespace RaftLog.Server.Configuration;

/// <summary>A Kafka-compatible cluster from which topics may be mirrored.</summary>
public sealed class MirrorSourceOptions
{
    /// <summary>The name that <c>raftlog mirror</c> uses. Required, and the same on every broker.</summary>
    public string Name { get; set; } = "";

    /// <summary>A comma-separated list of the source's brokers as <c>host:port</c>. Required.</summary>
    public string BootstrapServers { get; set; } = "";

    /// <summary>The security protocol of the source's listener.</summary>
    public ListenerSecurity Security { get; set; } = ListenerSecurity.Plaintext;

    /// <summary>The TLS files.</summary>
    public MirrorSourceTlsOptions Tls { get; set; } = new();

    /// <summary>The SASL credentials.</summary>
    public MirrorSourceSaslOptions Sasl { get; set; } = new();

    /// <summary>The source's schema registry.</summary>
    public MirrorSourceRegistryOptions SchemaRegistry { get; set; } = new();
}

/// <summary>A registry with Confluent's REST API, whose schemas a mirror copies.</summary>
public sealed class MirrorSourceRegistryOptions
{
    /// <summary>The registry's URL; null to copy no schemas.</summary>
    public string? Url { get; set; }

    /// <summary>The trusted authorities, PEM; null for the system's.</summary>
    public string? Ca { get; set; }

    /// <summary>The user name or API key for HTTP Basic authentication.</summary>
    public string? Username { get; set; }

    /// <summary>A file with the password.</summary>
    public string? PasswordFile { get; set; }

    /// <summary>The patterns of the subjects to leave out, in which * stands for any text.</summary>
    public List<string> ExcludedSubjects { get; set; } = [];
}

/// <summary>The PEM files for TLS connections to a mirror's source.</summary>
public sealed class MirrorSourceTlsOptions
{
    /// <summary>The trusted authorities; null for the system's.</summary>
    public string? Ca { get; set; }

    /// <summary>The client certificate for mutual TLS.</summary>
    public string? Certificate { get; set; }

    /// <summary>The certificate's private key, not encrypted.</summary>
    public string? Key { get; set; }
}

/// <summary>The SASL credentials for a mirror's source.</summary>
public sealed class MirrorSourceSaslOptions
{
    /// <summary>The mechanism.</summary>
    public ListenerSaslMechanism Mechanism { get; set; } = ListenerSaslMechanism.ScramSha512;

    /// <summary>The user name, the OAuth client id, or the AWS access key id.</summary>
    public string? Username { get; set; }

    /// <summary>A file with the password, the OAuth client secret, or the AWS secret key.</summary>
    public string? PasswordFile { get; set; }

    /// <summary>The issuer's token endpoint, for <see cref="ListenerSaslMechanism.OAuthBearer"/>.</summary>
    public string? TokenUrl { get; set; }

    /// <summary>The OAuth scopes to request, separated by spaces.</summary>
    public string? Scope { get; set; }

    /// <summary>The source's service name, for <see cref="ListenerSaslMechanism.Gssapi"/>; null for kafka.</summary>
    public string? KerberosServiceName { get; set; }

    /// <summary>The source's AWS region, for <see cref="ListenerSaslMechanism.AwsMskIam"/>.</summary>
    public string? Region { get; set; }

    /// <summary>The IAM role to assume, for <see cref="ListenerSaslMechanism.AwsMskIam"/>; null for none.</summary>
    public string? RoleArn { get; set; }
}
