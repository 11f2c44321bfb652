using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using RaftLog.Net.Polling;
using RaftLog.Primitives;

namespace RaftLog.Net;

/// <summary>
/// The data of one <see cref="GatheringWriter"/> flush: an ordered list of parts, each either copied into a rented
/// block or referenced in the caller's memory. Pooled; used by one writer at a time.
/// </summary>
internal sealed class GatheringSend(int callBytesMax) : SegmentSender(callBytesMax)
{
    /// <summary>A block size that every memory pool supports. RaftLog's default blocks are larger.</summary>
    private const int BlockBytesMin = 4096;

    /// <summary>An instance whose part list has grown beyond this capacity is not pooled.</summary>
    private const int KeptPartsMax = 1024;

    private readonly List<IMemoryOwner<byte>> _blocks = [];
    private readonly List<ArraySegment<byte>> _parts = [];
    private long _sentBytes;
    private ArraySegment<byte> _block;
    private int _partStart;
    private int _blockUsed;

    internal long Bytes { get; private set; }

    /// <summary>The total size of the rented blocks.</summary>
    internal long BufferedBytes { get; private set; }

    /// <summary>Bytes that the kernel has accepted so far. Thread-safe.</summary>
    internal long SentBytes => Volatile.Read(ref _sentBytes);

    internal bool IsReusable => SocketError == SocketError.Success && _parts.Capacity <= KeptPartsMax;

    /// <summary>Returns a non-empty buffer of at least <paramref name="bytesMin"/> bytes.</summary>
    internal Memory<byte> GetMemory(int bytesMin, MemoryPool<byte> pool)
    {
        if (_block.Count - _blockUsed < Math.Max(bytesMin, 1))
        {
            ClosePart();
            var bytes = Math.Max(bytesMin, BlockBytesMin);
            var block = (bytes <= pool.MaxBufferSize ? pool : MemoryPool<byte>.Shared).Rent(bytes);
            _blocks.Add(block);
            BufferedBytes += block.Memory.Length;
            _block = ArrayOf(block.Memory);
            _partStart = _blockUsed = 0;
        }

        return _block.AsMemory(_blockUsed);
    }

    internal void Advance(int bytes)
    {
        Invariant.Check((uint)bytes <= (uint)(_block.Count - _blockUsed));
        _blockUsed += bytes;
        Bytes += bytes;
    }

    /// <summary>Adds bytes without copying them. They must stay valid until the send completes.</summary>
    internal void AddReference(ReadOnlyMemory<byte> bytes)
    {
        ClosePart();
        _parts.Add(ArrayOf(bytes));
        Bytes += bytes.Length;
    }

    /// <summary>Sends all parts. No part may be added afterwards.</summary>
    internal ValueTask SendAsync(Socket socket)
    {
        ClosePart();
        return SendAsync(socket, _parts);
    }

    /// <inheritdoc cref="SendAsync(Socket)"/>
    internal ValueTask SendAsync(PolledSocket socket)
    {
        ClosePart();
        return _parts is [var only] && only.Count <= CallBytesMax ? socket.SendAsync(only) : SendAsync(socket, _parts);
    }

    /// <summary>Writes all parts to a stream. No part may be added afterwards.</summary>
    internal async ValueTask WriteAsync(Stream stream)
    {
        ClosePart();
        foreach (var part in _parts)
        {
            for (var start = 0; start < part.Count; start += CallBytesMax)
            {
                var slice = part.Slice(start, Math.Min(CallBytesMax, part.Count - start));
                await stream.WriteAsync(slice);
                Sent(slice.Count);
            }
        }

        await stream.FlushAsync();
    }

    /// <summary>
    /// Returns the blocks and drops the parts, so that an idle connection holds no memory. Must not be called during a
    /// send.
    /// </summary>
    internal void Clear()
    {
        ClearSegments();
        foreach (var block in _blocks)
            block.Dispose();
        _blocks.Clear();
        _parts.Clear();
        _block = default;
        _partStart = _blockUsed = 0;
        Bytes = BufferedBytes = _sentBytes = 0;
    }

    protected override void Sent(int bytes) => Volatile.Write(ref _sentBytes, _sentBytes + bytes);

    private void ClosePart()
    {
        if (_blockUsed > _partStart)
            _parts.Add(_block.Slice(_partStart, _blockUsed - _partStart));
        _partStart = _blockUsed;
    }

    private static ArraySegment<byte> ArrayOf(ReadOnlyMemory<byte> bytes)
    {
        var isArray = MemoryMarshal.TryGetArray(bytes, out var array);
        Invariant.Check(isArray);
        return array;
    }
}
