using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Handshake;

/// <summary>
/// The identity of one side of a connection. The cluster id is null if the node has not joined a cluster yet.
/// </summary>
internal sealed record HandshakeIdentity(NodeId Node, Guid NodeUuid, Guid Incarnation, string? ClusterId)
{
    internal PeerIdentity ToPeerIdentity() => new(Node, NodeUuid, Incarnation, ClusterId);
}

/// <summary>
/// The dialler's first message. <c>Generation</c> is the generation of the dialler's data directory. It is 0 until
/// the start has advanced it. <c>History</c> is null before the dialler has joined a cluster.
/// </summary>
internal sealed record Hello(
    PeerVersionRange Versions,
    PeerLane Lane,
    bool HasSecret,
    HandshakeIdentity Self,
    NodeId Expected,
    byte[] Nonce,
    long Generation = 0,
    MetadataHistoryId? History = null
);

/// <summary>
/// The response to the hello: the negotiated version, the acceptor's identity, a nonce, and the highest directory
/// generation seen from the dialler's earlier incarnations. <c>History</c> is the acceptor's, as in the hello.
/// </summary>
internal sealed record Challenge(
    ushort Version,
    bool HasSecret,
    HandshakeIdentity Self,
    byte[] Nonce,
    long LastSeenGeneration = 0,
    MetadataHistoryId? History = null
);

/// <summary>A message that rejects the handshake and gives the reason.</summary>
internal sealed record HandshakeRejection(HandshakeRejectionCode Code, PeerVersionRange Versions, string Text);
