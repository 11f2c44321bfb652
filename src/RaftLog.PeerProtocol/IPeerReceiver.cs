using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol;

/// <summary>
/// Receives messages from other brokers for this broker's Raft groups. Called concurrently on connection threads; must
/// not block.
/// </summary>
public interface IPeerReceiver
{
    /// <summary>
    /// Delivers a message to a group. Always takes ownership of one reference to each entry's payload and to
    /// <see cref="RaftMessage.Chunk"/>.
    /// </summary>
    /// <returns>False when the group is not open here: the message is dropped.</returns>
    bool Deliver(RaftGroupId group, in RaftMessage message, LogEntry[] entries);

    /// <summary>
    /// Handles a broker heartbeat. <paramref name="incarnation"/> changes each time that broker's process starts.
    /// </summary>
    void HeartbeatReceived(NodeId from, Guid incarnation, NodeHeartbeat heartbeat);

    /// <summary>Handles one step of the quiescence protocol.</summary>
    void QuiesceReceived(NodeId from, Guid incarnation, QuiesceStep step, in QuiescePoint point);

    /// <summary>Reports that messages to a broker were dropped, or that a connection to that broker broke.</summary>
    /// <param name="isDisconnected">True if no connection for heartbeats is left, as after the broker's death.</param>
    void PeerUnreachable(NodeId peer, bool isDisconnected);
}
