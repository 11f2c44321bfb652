using System.Security.Authentication;

namespace RaftLog.PeerProtocol;

/// <summary>
/// For the check of certificates in <see cref="PeerTransportOptions.ClientTls"/> to throw, when it does not believe that of the other broker. It becomes
/// the <see cref="PeerStatus.LastFailure"/>, which is what operators are shown.
/// </summary>
/// <param name="problem">What is wrong with the certificate.</param>
public sealed class PeerCertificateException(string problem) : AuthenticationException($"its certificate is refused: {problem}");
