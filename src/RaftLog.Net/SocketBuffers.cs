namespace RaftLog.Net;

/// <summary>The memory of a server's connections. The defaults favour throughput.</summary>
public sealed record SocketBuffers
{
    /// <summary>The size of a pipe's blocks; at least 4 KiB.</summary>
    public int BlockBytes { get; init; } = PinnedBlockMemoryPool.BlockBytes;

    /// <summary>Bytes that a pipe may hold before its writer pauses.</summary>
    public long PipeBytesMax { get; init; } = SocketTransport.BufferBytesMax;

    /// <summary>The size of one send, which is the unit in which a client's progress in reading is seen.</summary>
    /// <remarks>A batch of 1 MiB that is cut in four costs its reader a sixth more CPU time.</remarks>
    public int SendBytesMax { get; init; } = 4 << 20;
}
