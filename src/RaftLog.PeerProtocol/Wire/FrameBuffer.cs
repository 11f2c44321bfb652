using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// Builds outgoing frames in pooled 64 KiB blocks. Large payloads are referenced rather than copied, so a batch is sent
/// to every socket from a single buffer. Not thread-safe.
/// </summary>
/// <remarks>
/// Call <see cref="Open"/>, write the body, then call <see cref="Close"/>; only one frame may be open.
/// <see cref="Segments"/> may be sent when no frame is open. The buffer owns the segments' memory until
/// <see cref="Reset"/>.
/// </remarks>
internal sealed class FrameBuffer(MemoryPool<byte> blocks)
{
    /// <summary>
    /// The minimum size of a payload that is sent by reference. Smaller payloads are cheaper to copy.
    /// </summary>
    internal const int GatherBytesMin = 8 * 1024;

    /// <summary>A smaller batch is read faster than its CRC is combined.</summary>
    private const int DerivedCrcBytesMin = 32 << 10;

    private readonly List<ArraySegment<byte>> _segments = [];
    private readonly List<IMemoryOwner<byte>> _blocks = [];
    private readonly List<Payload> _payloads = [];

    // The indexes of the open frame's segments whose checksum is derived from a batch header.
    private readonly List<int> _validatedSegments = [];
    private byte[] _block = [];
    private int _start;
    private int _at;
    private int _sealedBytes;

    private int _headerSegment;
    private int _headerStart;
    private byte[] _headerBlock = [];
    private int _countAt;

    /// <summary>Bytes written so far, including the open frame.</summary>
    internal int Length => _sealedBytes + _at - _start;

    /// <summary>The type of the open frame; <see cref="FrameType.None"/> when there is none.</summary>
    internal FrameType OpenType { get; private set; }

    /// <summary>The number of messages in the open frame, for bodies that begin with a count.</summary>
    internal int Count { get; set; }

    /// <summary>The segments to send, in order. No frame may be open.</summary>
    internal List<ArraySegment<byte>> Segments
    {
        get
        {
            Invariant.Check(OpenType == FrameType.None);
            Seal();
            return _segments;
        }
    }

    /// <summary>Begins a frame.</summary>
    /// <param name="type">The frame type.</param>
    /// <param name="counted">
    /// True if the body begins with a u32 message count, which <see cref="Close"/> fills in.
    /// </param>
    internal void Open(FrameType type, bool counted = false)
    {
        Invariant.Check(OpenType == FrameType.None);
        OpenType = type;
        Count = 0;
        _validatedSegments.Clear();
        var header = Reserve(FrameHeader.Bytes + sizeof(uint));
        header[..(FrameHeader.Bytes + sizeof(uint))].Clear();
        (_headerSegment, _headerBlock, _headerStart) = (_segments.Count, _block, _at);
        _at += FrameHeader.Bytes;
        _countAt = counted ? _at : -1;
        if (counted)
            _at += sizeof(uint);
    }

    /// <summary>Ends the open frame: fills in count, length and checksums.</summary>
    internal void Close(FrameFlags flags = FrameFlags.None)
    {
        Invariant.Check(OpenType != FrameType.None);
        if (_countAt >= 0)
            BinaryPrimitives.WriteInt32LittleEndian(_headerBlock.AsSpan(_countAt), Count);
        var crc = 0u;
        var bytes = 0;
        var skip = FrameHeader.Bytes;
        for (var i = _headerSegment; i <= _segments.Count; i++)
        {
            var segment = i < _segments.Count ? _segments[i] : new ArraySegment<byte>(_block, _start, _at - _start);
            // The first segment may hold earlier frames before this frame's header.
            if (i == _headerSegment)
                skip += _headerStart - segment.Offset;
            var part = segment.AsSpan(skip);
            skip = 0;
            crc = _validatedSegments.Contains(i) ? RecordBatchHeader.AppendCrc(crc, part) : Crc32C.Append(crc, part);
            bytes += part.Length;
        }

        FrameHeader.Write(_headerBlock.AsSpan(_headerStart), bytes, OpenType, flags, crc);
        OpenType = FrameType.None;
    }

    internal void WriteByte(byte value)
    {
        Reserve(1)[0] = value;
        _at++;
    }

    internal void WriteInt32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(Reserve(sizeof(int)), value);
        _at += sizeof(int);
    }

    internal void WriteUInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(Reserve(sizeof(ulong)), value);
        _at += sizeof(ulong);
    }

    internal void WriteGuid(Guid value)
    {
        value.TryWriteBytes(Reserve(16), bigEndian: true, out _);
        _at += 16;
    }

    /// <summary>Writes a varint: seven bits per byte, least significant group first; 1 to 10 bytes.</summary>
    internal void WriteUnsigned(ulong value)
    {
        var to = Reserve(10);
        var length = 0;
        while (value >= 0x80)
        {
            to[length++] = (byte)(value | 0x80);
            value >>= 7;
        }

        to[length++] = (byte)value;
        _at += length;
    }

    /// <summary>Writes a zig-zag varint, which keeps small negative numbers short.</summary>
    internal void WriteSigned(long value) => WriteUnsigned((ulong)((value << 1) ^ (value >> 63)));

    internal void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var to = Reserve(1);
            var length = Math.Min(to.Length, bytes.Length);
            bytes[..length].CopyTo(to);
            _at += length;
            bytes = bytes[length..];
        }
    }

    /// <summary>Writes a payload's bytes and takes over one reference to it.</summary>
    internal void WritePayload(Payload payload)
    {
        if (payload.Length < GatherBytesMin)
        {
            WriteBytes(payload.Span);
            payload.Release();
            return;
        }

        Seal();
        _payloads.Add(payload);
        var isArray = MemoryMarshal.TryGetArray<byte>(payload.Memory, out var segment);
        Invariant.Check(isArray);
        if (payload is { IsValidatedBatch: true, Length: >= DerivedCrcBytesMin })
            _validatedSegments.Add(_segments.Count);
        _segments.Add(segment);
        _sealedBytes += segment.Count;
    }

    /// <summary>Clears the buffer and releases its blocks and payloads.</summary>
    internal void Reset()
    {
        foreach (var payload in _payloads)
            payload.Release();
        foreach (var block in _blocks)
            block.Dispose();
        _payloads.Clear();
        _blocks.Clear();
        _segments.Clear();
        _block = _headerBlock = [];
        _start = _at = _sealedBytes = 0;
        OpenType = FrameType.None;
    }

    /// <summary>Returns at least <paramref name="bytes"/> contiguous bytes at the write position.</summary>
    private Span<byte> Reserve(int bytes)
    {
        if (_block.Length - _at < bytes)
        {
            Seal();
            var block = blocks.Rent();
            _blocks.Add(block);
            var isArray = MemoryMarshal.TryGetArray<byte>(block.Memory, out var segment);
            Invariant.Check(isArray && segment.Offset == 0 && segment.Count >= bytes);
            _block = segment.Array!;
            _start = _at = 0;
        }

        return _block.AsSpan(_at);
    }

    private void Seal()
    {
        if (_at == _start)
            return;
        _segments.Add(new ArraySegment<byte>(_block, _start, _at - _start));
        _sealedBytes += _at - _start;
        _start = _at;
    }
}
