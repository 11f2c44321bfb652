using RaftLog.Server.Connections;

namespace RaftLog.Server.Hosting.Tls;

/// <summary>Holds a certificate that was believed in a handshake against what the files say later.</summary>
/// <param name="identity">Follows the files.</param>
/// <param name="authorities">Those that have believed it.</param>
/// <param name="path">The certificate, and those up to its authority; encoded, because a chain's own end with the handshake.</param>
internal sealed class BelievedCertificate(TlsIdentity identity, TrustedAuthorities authorities, byte[][] path) : IBelievedCertificate
{
    private volatile TrustedAuthorities _believedBy = authorities;

    /// <inheritdoc/>
    public string? Problem()
    {
        if (identity.Latest.Authorities is not { } latest || latest == _believedBy) return null;
        if (latest.ProblemWithOpen(path) is { } problem) return problem;
        _believedBy = latest;
        return null;
    }
}
