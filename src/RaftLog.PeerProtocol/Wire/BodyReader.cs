using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// Reads a frame's body. On malformed or truncated input, a method returns false and leaves the position undefined.
/// </summary>
/// <param name="whole">The payload that holds exactly the body; null if none.</param>
internal ref struct BodyReader(in ReadOnlySequence<byte> body, Payload? whole = null)
{
    private const int VarintBytesMax = 10;

    private SequenceReader<byte> _reader = new(body);

    internal readonly long Remaining => _reader.Remaining;

    internal bool TryByte(out byte value) => _reader.TryRead(out value);

    internal bool TryBytes(scoped Span<byte> destination)
    {
        if (!_reader.TryCopyTo(destination))
            return false;
        _reader.Advance(destination.Length);
        return true;
    }

    internal bool TryInt32(out int value) => _reader.TryReadLittleEndian(out value);

    internal bool TryUInt64(out ulong value)
    {
        var isThere = _reader.TryReadLittleEndian(out long bits);
        value = (ulong)bits;
        return isThere;
    }

    internal bool TryGuid(out Guid value)
    {
        var span = _reader.UnreadSpan;
        if (span.Length >= 16)
        {
            value = new Guid(span[..16], bigEndian: true);
            _reader.Advance(16);
            return true;
        }

        Span<byte> bytes = stackalloc byte[16];
        value = default;
        if (!TryBytes(bytes))
            return false;
        value = new Guid(bytes, bigEndian: true);
        return true;
    }

    /// <summary>Reads a varint. Accepts only the shortest encoding, so that each number has one form.</summary>
    internal bool TryUnsigned(out ulong value)
    {
        value = 0;
        for (var i = 0; i < VarintBytesMax; i++)
        {
            if (!_reader.TryRead(out var next))
                return false;
            if (i == VarintBytesMax - 1 && next > 1)
                return false;
            value |= (ulong)(next & 0x7F) << (7 * i);
            if (next < 0x80)
                return next != 0 || i == 0;
        }

        return false;
    }

    internal bool TrySigned(out long value)
    {
        var isRead = TryUnsigned(out var raw);
        value = (long)(raw >> 1) ^ -(long)(raw & 1);
        return isRead;
    }

    /// <summary>Reads a zig-zag varint that must fit in a signed 32-bit integer.</summary>
    internal bool TrySigned32(out int value)
    {
        var isRead = TrySigned(out var wide);
        value = (int)wide;
        return isRead && value == wide;
    }

    /// <summary>Reads a count or length, which must fit in a non-negative <see cref="int"/>.</summary>
    internal bool TryLength(out int value)
    {
        var isRead = TryUnsigned(out var wide);
        value = (int)wide;
        return isRead && wide <= int.MaxValue;
    }

    /// <summary>A u32 count at the start of a body.</summary>
    internal bool TryCount(out int value) => TryInt32(out value) && value >= 0;

    /// <summary>The next <paramref name="length"/> bytes, without a copy.</summary>
    internal bool TrySlice(int length, out ReadOnlySequence<byte> slice)
    {
        slice = default;
        if (length < 0 || length > Remaining)
            return false;
        slice = _reader.UnreadSequence.Slice(0, length);
        _reader.Advance(length);
        return true;
    }

    /// <summary>
    /// Reads <paramref name="length"/> bytes as a payload with one reference. The payload is null if the length is 0.
    /// </summary>
    internal bool TryPayload(PayloadPool pool, int length, out Payload? payload)
    {
        payload = null;
        if (length < 0 || length > Remaining)
            return false;
        if (length == 0)
            return true;
        if (whole is not null)
        {
            payload = whole.Extract((int)_reader.Consumed, length);
        }
        else
        {
            payload = pool.Rent(length);
            _reader.TryCopyTo(payload.Span);
        }

        _reader.Advance(length);
        return true;
    }
}
