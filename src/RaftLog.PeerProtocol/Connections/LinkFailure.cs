using System.Net.Sockets;
using RaftLog.PeerProtocol.Handshake;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>The reason that a connection attempt failed or a connection closed.</summary>
/// <param name="Reason">A human-readable description.</param>
/// <param name="IsCertificateRejected">True if this broker rejected the peer's certificate.</param>
internal sealed record LinkFailure(string Reason, bool IsCertificateRejected = false)
{
    /// <summary>True if the peer's host responded that no process listens on the port.</summary>
    internal bool IsConnectionRefused { get; init; }

    /// <summary>True if the peer belongs to another cluster.</summary>
    internal bool IsOtherCluster { get; init; }

    /// <inheritdoc cref="HandshakeRejectedException.IsPeerTooOld"/>
    internal bool IsTooOld { get; init; }

    internal static LinkFailure Of(Exception failure) =>
        new(failure.Message, failure.GetBaseException() is PeerCertificateException)
        {
            IsConnectionRefused =
                failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused },
            IsOtherCluster = failure is HandshakeRejectedException { Code: HandshakeRejectionCode.Cluster },
            IsTooOld = failure is HandshakeRejectedException { IsPeerTooOld: true },
        };
}
