namespace RaftLog.Server.Security.Tls;

/// <summary>Revalidates a certificate accepted in a handshake whenever the trust files change.</summary>
/// <param name="identity">Provides the current contents of the files.</param>
/// <param name="authorities">The CAs that validated the certificate.</param>
/// <param name="path">
/// The certificate chain up to its CA, as raw bytes because the chain's objects are disposed after the handshake.
/// </param>
internal sealed class ValidatedPeerCertificate(TlsIdentity identity, TrustedAuthorities authorities, byte[][] path)
    : IValidatedPeerCertificate
{
    private volatile TrustedAuthorities _validatedBy = authorities;

    public string? Problem()
    {
        if (identity.Latest.Authorities is not { } latest || latest == _validatedBy)
            return null;
        if (latest.Revalidate(path) is { } problem)
            return problem;
        _validatedBy = latest;
        return null;
    }
}
