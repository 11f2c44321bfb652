using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using RaftLog.Primitives;

namespace RaftLog.Net;

/// <summary>
/// What one flush of a <see cref="GatheringWriter"/> sends: parts in order, some in blocks of its own, some where others keep them. Used by one
/// writer at a time, again and again.
/// </summary>
internal sealed class GatheringSend(int callBytesMax) : SegmentSender(callBytesMax)
{
    /// <summary>Any pool has blocks of this size; ours are larger.</summary>
    private const int BlockBytesMin = 4096;

    /// <summary>With more parts than this its list is too large to be kept.</summary>
    private const int KeptPartsMax = 1024;

    private readonly List<IMemoryOwner<byte>> _blocks = [];
    private readonly List<ArraySegment<byte>> _parts = [];
    private readonly int _callBytesMax = callBytesMax;
    private long _sentBytes;
    private ArraySegment<byte> _block;
    private int _partStart;
    private int _blockUsed;

    /// <summary>Bytes of all parts.</summary>
    internal long Bytes { get; private set; }

    /// <summary>Bytes of its own blocks.</summary>
    internal long BufferedBytes { get; private set; }

    /// <summary>Bytes that the system has accepted so far. Any thread.</summary>
    internal long SentBytes => Volatile.Read(ref _sentBytes);

    /// <summary>True when it is worth keeping for another time.</summary>
    internal bool IsReusable => SocketError == SocketError.Success && _parts.Capacity <= KeptPartsMax;

    /// <summary>Room for at least <paramref name="bytesMin"/> bytes, and never none.</summary>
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

    /// <summary>Adds bytes that stay where they are until the send is over.</summary>
    internal void AddReference(ReadOnlyMemory<byte> bytes)
    {
        ClosePart();
        _parts.Add(ArrayOf(bytes));
        Bytes += bytes.Length;
    }

    /// <summary>Sends all parts; no more will come.</summary>
    internal ValueTask SendAsync(Socket socket)
    {
        ClosePart();
        return SendAsync(socket, _parts);
    }

    /// <summary>Writes all parts to a stream; no more will come.</summary>
    internal async ValueTask WriteAsync(Stream stream)
    {
        ClosePart();
        foreach (var part in _parts)
        {
            for (var start = 0; start < part.Count; start += _callBytesMax)
            {
                var slice = part.Slice(start, Math.Min(_callBytesMax, part.Count - start));
                await stream.WriteAsync(slice);
                Sent(slice.Count);
            }
        }

        await stream.FlushAsync();
    }

    /// <summary>Gives its blocks back and forgets the parts, so that an idle connection holds no memory. No send is under way.</summary>
    internal void Clear()
    {
        ForgetSegments();
        foreach (var block in _blocks) block.Dispose();
        _blocks.Clear();
        _parts.Clear();
        _block = default;
        _partStart = _blockUsed = 0;
        Bytes = BufferedBytes = _sentBytes = 0;
    }

    protected override void Sent(int bytes) => Volatile.Write(ref _sentBytes, _sentBytes + bytes);

    private void ClosePart()
    {
        if (_blockUsed > _partStart) _parts.Add(_block.Slice(_partStart, _blockUsed - _partStart));
        _partStart = _blockUsed;
    }

    private static ArraySegment<byte> ArrayOf(ReadOnlyMemory<byte> bytes)
    {
        var isArray = MemoryMarshal.TryGetArray(bytes, out var array);
        Invariant.Check(isArray);
        return array;
    }
}
