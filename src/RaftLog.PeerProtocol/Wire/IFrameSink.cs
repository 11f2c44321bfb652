using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>Receives decoded messages in wire order.</summary>
internal interface IFrameSink
{
    /// <summary>Handles a Raft message. Takes ownership of one reference to each payload and to the chunk.</summary>
    void OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries);

    void OnNodeHeartbeat(NodeHeartbeat heartbeat);

    /// <summary>Handles one step of the quiescence protocol.</summary>
    void OnQuiesce(QuiesceStep step, in QuiescePoint point);

    /// <summary>Handles a ping, which requires a pong.</summary>
    void OnPing(ulong number);

    void OnPong(ulong number);

    /// <summary>Handles an RPC request. The bytes are valid only during the call.</summary>
    void OnCallRequest(ulong id, byte kind, in ReadOnlySequence<byte> request);

    /// <summary>Handles an RPC response or error message. The bytes are valid only during the call.</summary>
    void OnCallResponse(ulong id, bool failed, in ReadOnlySequence<byte> response);

    /// <summary>The other side wants this connection replaced.</summary>
    void OnGoAway();
}
