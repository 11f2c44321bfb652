namespace RaftLog.Server.Security.Tls;

/// <summary>A client certificate that was validated in the TLS handshake. Thread-safe.</summary>
internal interface IValidatedPeerCertificate
{
    /// <summary>
    /// Returns the reason the certificate is no longer trusted, or null if it still is. Cheap unless the listener's
    /// files changed since the last call.
    /// </summary>
    string? Problem();
}
