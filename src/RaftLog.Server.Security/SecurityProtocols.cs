using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security;

/// <summary>Properties of a listener's security protocol.</summary>
internal static class SecurityProtocols
{
    /// <summary>True if the listener uses TLS.</summary>
    internal static bool IsEncrypted(this ListenerSecurity security) =>
        security is ListenerSecurity.Tls or ListenerSecurity.SaslTls;

    /// <summary>True if the listener requires SASL authentication.</summary>
    internal static bool UsesSasl(this ListenerSecurity security) =>
        security is ListenerSecurity.SaslPlaintext or ListenerSecurity.SaslTls;

    /// <summary>Returns the Kafka name that clients use in <c>security.protocol</c>.</summary>
    internal static string KafkaName(this ListenerSecurity security) =>
        security switch
        {
            ListenerSecurity.Tls => "SSL",
            ListenerSecurity.SaslPlaintext => "SASL_PLAINTEXT",
            ListenerSecurity.SaslTls => "SASL_SSL",
            _ => "PLAINTEXT",
        };
}
