using System.Buffers;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>One connection's frame buffers. An idle buffer holds no block. Thread-safe.</summary>
internal sealed class FrameBufferPool(MemoryPool<byte> blocks)
{
    private const int IdleMax = 8;

    private readonly Lock _gate = new();

    // A stack, because the buffer that was used last is most likely still in the CPU's cache.
    private readonly Stack<FrameBuffer> _idle = new();

    internal FrameBuffer Rent()
    {
        lock (_gate)
            return _idle.TryPop(out var buffer) ? buffer : new FrameBuffer(blocks);
    }

    internal void Return(FrameBuffer buffer)
    {
        buffer.Reset();
        lock (_gate)
        {
            if (_idle.Count < IdleMax)
                _idle.Push(buffer);
        }
    }
}
