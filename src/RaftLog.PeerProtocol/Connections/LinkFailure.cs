namespace RaftLog.PeerProtocol.Connections;

/// <summary>The reason that a connection attempt failed or a connection closed.</summary>
/// <param name="Reason">A human-readable description.</param>
/// <param name="IsCertificateRejected">True if this broker rejected the peer's certificate.</param>
internal sealed record LinkFailure(string Reason, bool IsCertificateRejected = false)
{
    internal static LinkFailure Of(Exception failure) =>
        new(failure.Message, failure.GetBaseException() is PeerCertificateException);
}
