using System.Buffers;
using System.IO.Pipelines;
using RaftLog.Net;

namespace RaftLog.PeerProtocol.Handshake;

/// <summary>
/// Reads and writes handshake messages sequentially. A message's length is validated before its memory is allocated.
/// </summary>
internal sealed class HandshakeStream(PipeReader input, IPeerOutput output)
{
    /// <summary>Reads a message of the given type.</summary>
    /// <exception cref="HandshakeRejectedException">
    /// The message is malformed or unexpected, or the peer rejected the handshake.
    /// </exception>
    /// <exception cref="IOException">The connection ended.</exception>
    internal async Task<byte[]> ReadAsync(byte type, CancellationToken cancellationToken)
    {
        while (true)
        {
            var result = await input.ReadAsync(cancellationToken);
            var message = TakeMessage(result.Buffer);
            if (message is not null)
            {
                input.AdvanceTo(result.Buffer.GetPosition(message.Length));
                return Validate(message, type);
            }

            input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            if (result.IsCompleted)
                throw new IOException("the connection was closed during the handshake");
        }
    }

    internal ValueTask WriteAsync(byte[] message, CancellationToken cancellationToken) =>
        output.WriteAsync(message, cancellationToken);

    private static byte[]? TakeMessage(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[HandshakeCodec.PrefixBytes];
        var arrived = (int)Math.Min(buffer.Length, prefix.Length);
        buffer.Slice(0, arrived).CopyTo(prefix);
        var magic = Math.Min(arrived, HandshakeCodec.Magic.Length);
        if (!prefix[..magic].SequenceEqual(HandshakeCodec.Magic[..magic]))
            throw WrongProtocol(prefix[..arrived]);
        if (arrived < prefix.Length)
            return null;
        if (!HandshakeCodec.TryReadPrefix(prefix, out var bodyBytes))
            throw WrongProtocol(prefix);
        var length = HandshakeCodec.PrefixBytes + bodyBytes;
        if (buffer.Length < length)
            return null;
        var message = buffer.Slice(0, length).ToArray();
        if (!HandshakeCodec.IsIntact(message))
            throw new HandshakeRejectedException(HandshakeRejectionCode.Malformed, "a handshake message is corrupt");
        return message;
    }

    private static byte[] Validate(byte[] message, byte type)
    {
        var actual = HandshakeCodec.TypeOf(message);
        if (actual == type)
            return message;
        if (actual == HandshakeCodec.RejectionType && HandshakeCodec.TryReadRejection(message, out var rejection))
            throw new HandshakeRejectedException(rejection!.Code, rejection.Text) { PeerVersions = rejection.Versions };
        throw new HandshakeRejectedException(
            HandshakeRejectionCode.Malformed,
            "a handshake message arrived out of order"
        );
    }

    private static HandshakeRejectedException WrongProtocol(ReadOnlySpan<byte> start)
    {
        var what = ForeignProtocol.Recognise(start) switch
        {
            "TLS" =>
                "the remote end uses TLS and this broker does not: enable inter-broker TLS on all brokers or on none",
            "HTTP" => "the remote end uses HTTP, but this port is for inter-broker traffic only",
            _ =>
                "the remote end does not use RaftLog's peer protocol: check that the address and port belong to a broker's peer listener",
        };
        return new HandshakeRejectedException(HandshakeRejectionCode.Malformed, what);
    }
}
