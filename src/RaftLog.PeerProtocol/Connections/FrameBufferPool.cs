using System.Buffers;
using System.Collections.Concurrent;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>A pool of frame buffers. An idle buffer holds no block. Thread-safe.</summary>
/// <param name="blocks">The pool from which the buffers rent blocks.</param>
internal sealed class FrameBufferPool(MemoryPool<byte> blocks)
{
    private const int IdleMax = 256;

    private readonly ConcurrentQueue<FrameBuffer> _idle = new();

    internal FrameBuffer Rent() => _idle.TryDequeue(out var buffer) ? buffer : new FrameBuffer(blocks);

    internal void Return(FrameBuffer buffer)
    {
        buffer.Reset();
        if (_idle.Count < IdleMax)
            _idle.Enqueue(buffer);
    }
}
