using System.Buffers;
using System.IO.Pipelines;

namespace RaftLog.Net;

/// <summary>
/// Detects other protocols sent to the wrong port, whose first bytes would parse as a huge frame length (KIP-498).
/// </summary>
public static class ForeignProtocol
{
    /// <summary>The name of TLS.</summary>
    public const string Tls = "TLS";

    /// <summary>The name of HTTP.</summary>
    public const string Http = "HTTP";

    private const byte Nul = 0;

    private static readonly byte[][] HttpMethods =
    [
        "GET "u8.ToArray(),
        "POST"u8.ToArray(),
        "HEAD"u8.ToArray(),
        "PUT "u8.ToArray(),
        "OPTI"u8.ToArray(),
        "PRI "u8.ToArray(),
    ];

    /// <summary>Identifies the protocol from a connection's first four bytes. Returns null if it is unknown.</summary>
    /// <param name="start">The first bytes of a connection, at least four.</param>
    public static string? Recognise(ReadOnlySpan<byte> start)
    {
        if (start.Length < FrameReader.PrefixBytes)
            return null;
        // RFC 8446 §5.1: content type handshake (22), then a legacy version 3.x.
        if (start[0] == 0x16 && start[1] == 0x03)
            return Tls;
        foreach (var method in HttpMethods)
        {
            if (start[..FrameReader.PrefixBytes].SequenceEqual(method))
                return Http;
        }

        return null;
    }

    /// <summary>Waits for the first bytes of a connection and identifies the protocol without consuming them.</summary>
    /// <exception cref="IOException">The remote end disconnected before sending four bytes.</exception>
    public static async ValueTask<string?> RecogniseAsync(PipeReader input, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(input);
        while (true)
        {
            var result = await input.ReadAsync(cancellationToken);
            var buffer = result.Buffer;
            if (buffer.Length >= FrameReader.PrefixBytes)
            {
                var protocol = Recognise(buffer.Slice(0, FrameReader.PrefixBytes).ToArray());
                input.AdvanceTo(buffer.Start);
                return protocol;
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (result.IsCompleted)
                throw new IOException("The remote end closed the connection.");
        }
    }

    /// <summary>
    /// True if the frame is a raw SASL token rather than a request. Clients that predate SaslAuthenticate (KIP-152), or
    /// are configured for such old brokers, send their credentials this way.
    /// </summary>
    /// <param name="frame">A frame without its length prefix.</param>
    public static bool IsSaslToken(ReadOnlySpan<byte> frame)
    {
        // RFC 5801 §4: SCRAM and OAUTHBEARER begin with the channel binding flag.
        if (frame.StartsWith("n,"u8) || frame.StartsWith("y,"u8) || frame.StartsWith("p="u8))
            return true;

        // RFC 2743 §3.1: GSSAPI begins with an ASN.1 tag and a length in more than one byte.
        if (frame.Length > 1 && frame[0] == 0x60 && frame[1] > 0x80)
            return true;

        // RFC 4616: PLAIN is [authzid] NUL user NUL password, where all fields are text. A request header has more zero
        // bytes.
        return frame.Length > 4
            && frame.Count(Nul) == 2
            && frame[^1] != Nul
            && !frame.ContainsAnyInRange((byte)1, (byte)31);
    }
}
