using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol;

/// <summary>
/// The transport of a broker without peers. A single-voter group sends nothing, so any send is a bug.
/// </summary>
public sealed class NoPeers : IPeerTransport
{
    /// <inheritdoc/>
    public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries) =>
        throw new InvariantBrokenException(
            $"Group {group} has a message for node {message.To}, but this broker has no peers."
        );

    /// <inheritdoc/>
    public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat) =>
        throw new InvariantBrokenException($"Cannot send a heartbeat to node {to}: this broker has no peers.");

    /// <inheritdoc/>
    public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point) =>
        throw new InvariantBrokenException(
            $"Group {point.Group} has a quiescence message for node {to}, but this broker has no peers."
        );

    /// <inheritdoc/>
    public void ExtendReadTimeout(TimeSpan timeout)
    {
        // There are no connections.
    }

    /// <inheritdoc/>
    public bool IsBacklogged(NodeId peer) => false;
}
