using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol;

/// <summary>
/// Sends all Raft messages to other brokers. Thread-safe and never blocks: a message that cannot be sent is dropped,
/// and Raft retries.
/// </summary>
public interface IPeerTransport
{
    /// <summary>
    /// Sends a group's <paramref name="message"/>. For an AppendEntries, the transport reads the index range from
    /// <paramref name="entries"/>, and may split it into several messages. A <see cref="RaftMessage.Chunk"/> is valid
    /// only during the call, unless the transport adds a reference.
    /// </summary>
    void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries);

    /// <summary>
    /// Sends a broker heartbeat. It omits this broker's incarnation id, which the recipient knows from the connection's
    /// handshake.
    /// </summary>
    void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat);

    /// <summary>
    /// Makes connections wait at least this long for a silent peer. A broker with many replicas tolerates longer
    /// silences, and a closed connection would start elections sooner.
    /// </summary>
    void ExtendReadTimeout(TimeSpan timeout);

    /// <summary>True if a connected peer is so far behind with its messages that a pong is overdue.</summary>
    bool IsBacklogged(NodeId peer);

    /// <summary>Sends one step of the quiescence protocol.</summary>
    void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point);
}
