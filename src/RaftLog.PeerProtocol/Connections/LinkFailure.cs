namespace RaftLog.PeerProtocol.Connections;

/// <summary>Why an attempt failed, or a connection ended.</summary>
/// <param name="Reason">In words.</param>
/// <param name="IsCertificateRefused">True when this broker did not believe the certificate of the other.</param>
internal sealed record LinkFailure(string Reason, bool IsCertificateRefused = false)
{
    internal static LinkFailure Of(Exception failure) => new(failure.Message, failure.GetBaseException() is PeerCertificateException);
}
