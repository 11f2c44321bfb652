using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security;

internal static class SecurityProtocols
{
    internal static bool IsEncrypted(this ListenerSecurity security) =>
        security is ListenerSecurity.Tls or ListenerSecurity.SaslTls;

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
