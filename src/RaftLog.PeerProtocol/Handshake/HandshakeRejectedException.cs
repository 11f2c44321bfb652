namespace RaftLog.PeerProtocol.Handshake;

/// <summary>One side rejected the handshake. Only this connection is affected.</summary>
internal sealed class HandshakeRejectedException(HandshakeRejectionCode code, string message) : Exception(message)
{
    internal HandshakeRejectionCode Code => code;

    /// <summary>True if the peer rejected the handshake; false if this node did.</summary>
    internal bool IsFromPeer => PeerVersions is not null;

    /// <summary>The protocol versions in the peer's rejection; null if this node rejected the handshake.</summary>
    internal PeerVersionRange? PeerVersions { get; init; }

    /// <summary>True if the peer supports only protocol versions that this node has dropped.</summary>
    internal bool IsPeerTooOld { get; init; }
}
