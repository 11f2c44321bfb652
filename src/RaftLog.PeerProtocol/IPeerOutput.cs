namespace RaftLog.PeerProtocol;

/// <summary>The writing half of a connection. Only one write may be in progress.</summary>
internal interface IPeerOutput
{
    /// <summary>Writes and flushes a small message.</summary>
    ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken);

    /// <summary>
    /// Writes all segments in order and flushes. The segments must not change until the task completes.
    /// </summary>
    /// <exception cref="IOException">The connection is gone.</exception>
    ValueTask WriteAsync(List<ArraySegment<byte>> segments);
}
