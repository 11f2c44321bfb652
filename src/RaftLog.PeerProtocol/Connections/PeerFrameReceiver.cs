using System.Buffers;
using RaftLog.Net;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Splits one connection's bytes into frames, decodes them and calls the sink. A large body is assembled and
/// checksummed as it arrives, while its bytes are in the CPU cache. Not thread-safe.
/// </summary>
internal sealed class PeerFrameReceiver(FrameDecoder decoder, IFrameSink sink, int bodyBytesMax, PayloadPool pool)
{
    private FrameHeader _header;
    private Payload? _body;
    private int _bodyBytes;
    private uint _bodyCrc;

    /// <summary>True while a frame is partially consumed.</summary>
    internal bool IsWithinFrame => _body is not null;

    /// <summary>The part of a large frame's body that has not arrived; empty between frames.</summary>
    internal Memory<byte> Missing => _body is null ? default : _body.Memory[_bodyBytes..];

    /// <summary>
    /// Consumes as much of <paramref name="buffer"/> as possible. The caller passes the remainder again when more data
    /// arrives.
    /// </summary>
    /// <exception cref="PeerProtocolException">A frame is invalid.</exception>
    internal void Take(ref ReadOnlySequence<byte> buffer)
    {
        while (_body is null || TryComplete(_body, ref buffer))
        {
            switch (FrameHeader.TryReadFrame(ref buffer, bodyBytesMax, out _header, out var body))
            {
                case FrameReadStatus.NeedMoreData:
                    if (_header.BodyBytes <= FrameCollector.CollectedBytesMin)
                        return;
                    buffer = buffer.Slice(FrameHeader.Bytes);
                    _body = pool.Rent(_header.BodyBytes);
                    break;
                case FrameReadStatus.BadHeader:
                    throw new PeerProtocolException("a corrupt frame header (checksum mismatch)");
                case FrameReadStatus.TooLong:
                    throw new PeerProtocolException(
                        $"a frame of {_header.BodyBytes} bytes, above the limit of {bodyBytesMax}"
                    );
                case FrameReadStatus.BadBody:
                    throw BadBody();
                case FrameReadStatus.Done:
                    Decode(body, whole: null);
                    break;
            }
        }
    }

    /// <summary>Consumes bytes that the caller has written to the start of <see cref="Missing"/>.</summary>
    /// <exception cref="PeerProtocolException">The frame is invalid.</exception>
    internal void Advance(int bytes)
    {
        AddToBody(Missing.Span[..bytes]);
        if (_body is { } body)
            TryDecode(body);
    }

    /// <summary>Discards a partially received frame.</summary>
    internal void Abandon()
    {
        _body?.Release();
        _body = null;
        _bodyBytes = 0;
        _bodyCrc = 0;
    }

    private bool TryComplete(Payload body, ref ReadOnlySequence<byte> buffer)
    {
        var piece = buffer.Slice(0, Math.Min(buffer.Length, body.Length - _bodyBytes));
        foreach (var segment in piece)
        {
            var place = body.Span.Slice(_bodyBytes, segment.Length);
            segment.Span.CopyTo(place);
            AddToBody(place);
        }

        buffer = buffer.Slice(piece.End);
        return TryDecode(body);
    }

    private void AddToBody(ReadOnlySpan<byte> arrived)
    {
        _bodyCrc = Crc32C.Append(_bodyCrc, arrived);
        _bodyBytes += arrived.Length;
    }

    private bool TryDecode(Payload body)
    {
        if (_bodyBytes < body.Length)
            return false;
        if (_bodyCrc != _header.BodyCrc)
            throw BadBody();
        Decode(new ReadOnlySequence<byte>(body.Memory), body);
        Abandon();
        return true;
    }

    private void Decode(in ReadOnlySequence<byte> body, Payload? whole)
    {
        using var nonBlocking = NonBlockingScope.Enter();
        if (!decoder.TryDecode(_header, body, sink, whole))
            throw new PeerProtocolException($"a malformed frame of type {_header.Type}");
    }

    private PeerProtocolException BadBody() => new($"a corrupt frame of type {_header.Type} (checksum mismatch)");
}
