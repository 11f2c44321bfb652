using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>The identity of the remote broker on a peer connection.</summary>
/// <param name="Node">The broker's node id.</param>
/// <param name="NodeUuid">The uuid of its data directory.</param>
/// <param name="Incarnation">An id that changes each time the broker's process starts.</param>
/// <param name="ClusterId">
/// The broker's cluster id; null until the broker joins a cluster. Until then it may only send RPCs.
/// </param>
public sealed record PeerIdentity(NodeId Node, Guid NodeUuid, Guid Incarnation, string? ClusterId);
