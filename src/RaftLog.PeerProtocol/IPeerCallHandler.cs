namespace RaftLog.PeerProtocol;

/// <summary>Handles RPCs from other brokers. Called concurrently; may complete slowly, but must not block.</summary>
public interface IPeerCallHandler
{
    /// <summary>
    /// Handles one request. An exception reaches the remote caller as a <see cref="PeerCallException"/> with the same
    /// message.
    /// </summary>
    /// <param name="from">The calling broker, as authenticated by the handshake.</param>
    /// <param name="kind">The request type.</param>
    /// <param name="request">Valid until the returned task completes.</param>
    /// <param name="cancellationToken">Cancelled when the connection is gone.</param>
    ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    );
}
