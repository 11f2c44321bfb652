using System.Buffers.Binary;

namespace RaftLog.Client.Connections;

/// <summary>
/// Splits a broker's byte stream into frames. Large frames are read directly into their destination buffer.
/// </summary>
internal sealed class FrameReceiver(Stream stream, PayloadPool pool)
{
    private const int BufferBytes = 16 << 10;

    /// <summary>
    /// Exceeds every fetch size limit. A larger length means that the peer does not speak the Kafka protocol.
    /// </summary>
    private const int FrameBytesMax = 256 << 20;

    private readonly byte[] _buffer = new byte[BufferBytes];
    private int _start;
    private int _end;

    /// <summary>Returns the next frame without its size prefix. The caller must release it.</summary>
    /// <exception cref="IOException">The connection closed, or the data is not a valid frame.</exception>
    internal Payload Receive()
    {
        while (_end - _start < sizeof(int))
            Fill();
        var length = ReadLength();
        _start += sizeof(int);
        var frame = pool.Rent(length);
        try
        {
            var taken = Math.Min(length, _end - _start);
            _buffer.AsSpan(_start, taken).CopyTo(frame.Span);
            _start += taken;
            stream.ReadExactly(frame.Span[taken..]);
            return frame;
        }
        catch
        {
            frame.Release();
            throw;
        }
    }

    /// <summary>Like <see cref="Receive"/>, but does not read ahead. A stream uses only one of the two.</summary>
    internal async Task<Payload> ReceiveAsync()
    {
        await stream.ReadExactlyAsync(_buffer.AsMemory(0, sizeof(int))).ConfigureAwait(false);
        var frame = new byte[ReadLength()];
        await stream.ReadExactlyAsync(frame).ConfigureAwait(false);
        return pool.Copy(frame);
    }

    private int ReadLength()
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start));
        return length is < sizeof(int) or > FrameBytesMax ? throw InvalidFrame(length) : length;
    }

    private static InvalidFrameException InvalidFrame(int length)
    {
        // A TLS record with an alert or a handshake, of any version since 1.0.
        var isTls = (length >> 8) is 0x150300 or 0x150301 or 0x150302 or 0x150303 or 0x160301 or 0x160303;
        return isTls
            ? new InvalidFrameException("the listener uses TLS.", "Set Tls in the client's options.")
            : new InvalidFrameException(
                $"the response has an invalid length of {length}, so this is not a Kafka broker."
            );
    }

    private void Fill()
    {
        _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        var read = stream.Read(_buffer.AsSpan(_end));
        if (read == 0)
            throw new EndOfStreamException("the broker closed it.");
        _end += read;
    }
}
