namespace RaftLog.Server.Configuration;

/// <summary>The Kerberos settings of a listener that offers <see cref="ListenerSaslMechanism.Gssapi"/>.</summary>
public sealed class ListenerKerberosOptions
{
    /// <summary>The file with the keys of the broker's principal. Required. It is read for each client.</summary>
    public string? Keytab { get; set; }

    /// <summary>The first component of the broker's principal.</summary>
    public string ServiceName { get; set; } = "kafka";

    /// <summary>Maps principals to users, as Kafka's <c>sasl.kerberos.principal.to.local.rules</c> does.</summary>
    public List<string> PrincipalRules { get; set; } = ["DEFAULT"];
}
