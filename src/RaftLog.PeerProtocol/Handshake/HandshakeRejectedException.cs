namespace RaftLog.PeerProtocol.Handshake;

/// <summary>One side rejected the handshake. Only this connection is affected.</summary>
/// <param name="code">The reason code.</param>
/// <param name="message">The reason and the remedy, for the operator.</param>
internal sealed class HandshakeRejectedException(HandshakeRejectionCode code, string message) : Exception(message)
{
    /// <summary>The reason code.</summary>
    internal HandshakeRejectionCode Code => code;

    /// <summary>True if the peer rejected the handshake; false if this node did.</summary>
    internal bool IsFromPeer { get; init; }
}
