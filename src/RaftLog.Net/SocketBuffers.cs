namespace RaftLog.Net;

/// <summary>Buffer sizes for a server's connections. The defaults favour throughput.</summary>
public sealed record SocketBuffers
{
    /// <summary>The size of a pipe's blocks; at least 4 KiB.</summary>
    public int BlockBytes { get; init; } = SocketBlockPool.BlockBytes;

    /// <summary>Bytes that a pipe may hold before its writer pauses.</summary>
    public long PipeBytesMax { get; init; } = SocketTransport.BufferBytesMax;

    /// <summary>
    /// The maximum size of one send, which is also the granularity at which a client's read progress is observed.
    /// </summary>
    /// <remarks>Splitting a 1 MiB batch into four sends costs the receiver a sixth more CPU time.</remarks>
    public int SendBytesMax { get; init; } = 4 << 20;
}
