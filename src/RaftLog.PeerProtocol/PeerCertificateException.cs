using System.Security.Authentication;

namespace RaftLog.PeerProtocol;

/// <summary>
/// Thrown by the validation callback of <see cref="PeerTransportOptions.ClientTls"/> to reject the peer's certificate.
/// Operators see the message as <see cref="PeerStatus.LastFailure"/>.
/// </summary>
/// <param name="problem">The reason for rejecting the certificate.</param>
public sealed class PeerCertificateException(string problem)
    : AuthenticationException($"its certificate is refused: {problem}");
