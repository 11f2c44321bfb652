namespace RaftLog.Server.Security.Authentication;

/// <summary>Receives authentication results for the audit log. Called on any thread.</summary>
internal interface IAuthenticationAudit
{
    void Authenticated(ClientIdentity client, string mechanism);

    /// <summary>Records a failed authentication. <paramref name="user"/> is null if the user is unknown.</summary>
    void AuthenticationFailed(ClientIdentity client, string? user, string reason);

    /// <summary>Records a TLS handshake that failed because of the client certificate.</summary>
    void CertificateRejected(ClientIdentity client);
}
