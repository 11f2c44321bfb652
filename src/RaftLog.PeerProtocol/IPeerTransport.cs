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
    /// Like <see cref="Send"/>, for an AppendEntries that may wait for the next entries to the same broker, or for
    /// <see cref="FlushLingering"/>. The appends to one broker stay in order.
    /// </summary>
    void SendLingering(RaftGroupId group, in RaftMessage append, IEntrySource entries) => Send(group, append, entries);

    /// <summary>Sends the appends that <see cref="SendLingering"/> has queued.</summary>
    void FlushLingering() { }

    /// <summary>
    /// Sends a broker heartbeat. It omits this broker's incarnation id, which the recipient knows from the connection's
    /// handshake.
    /// </summary>
    void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat);

    /// <summary>
    /// Makes connections wait at least this long for a silent peer. A broker with many replicas tolerates longer
    /// silences, and a closed connection would start elections sooner.
    /// </summary>
    void ExtendReadTimeout(TimeSpan timeout) { }

    /// <summary>True if a connected peer is so far behind with its messages that a pong is overdue.</summary>
    bool IsBacklogged(NodeId peer) => false;

    /// <summary>Sends one step of the quiescence protocol.</summary>
    void SendQuiesce(NodeId to, QuiesceStep step, in SleepTie tie);
}
