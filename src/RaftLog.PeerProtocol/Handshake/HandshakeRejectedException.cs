namespace RaftLog.PeerProtocol.Handshake;

/// <summary>One side rejected the handshake. Only this connection is affected.</summary>
internal sealed class HandshakeRejectedException(HandshakeRejectionCode code, string message) : Exception(message)
{
    internal HandshakeRejectionCode Code => code;

    /// <summary>True if the peer rejected the handshake; false if this node did.</summary>
    internal bool IsFromPeer { get; init; }
}
