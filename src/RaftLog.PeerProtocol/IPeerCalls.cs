using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>Non-Raft RPCs between brokers, such as cluster bootstrap and controller requests. Thread-safe.</summary>
public interface IPeerCalls
{
    /// <summary>The maximum size of a request or a response.</summary>
    const int BytesMax = 64 << 20;

    /// <summary>The clock for the timeout of <see cref="PeerCalls.CallAsync"/>.</summary>
    TimeProvider Time { get; }

    /// <summary>
    /// Sends an RPC to a broker, without a timeout. The caller owns the response bytes. Requests and responses are
    /// limited to 64 MiB. They use the bulk lane, never the lane for heartbeats and votes.
    /// </summary>
    /// <param name="to">A known peer.</param>
    /// <param name="kind">The request type, as numbered by the caller.</param>
    /// <param name="request">Not kept after the call returns its task.</param>
    /// <param name="deadline">Cancels the wait. The peer may still execute the request.</param>
    /// <exception cref="PeerCallException">
    /// The peer is unreachable, the connection was lost, or the handler failed. The request may have been executed.
    /// </exception>
    Task<ReadOnlyMemory<byte>> CallUntilAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    );
}
