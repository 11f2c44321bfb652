using System.Net.Sockets;
using RaftLog.Net;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Writes directly to the socket, without copying the segments.</summary>
/// <param name="liveness">Notified when a large write completes.</param>
internal sealed class SocketOutput(Socket socket, Liveness liveness) : SegmentSender(SlowCallBytes), IPeerOutput
{
    /// <summary>Large segments are split, so that the liveness check sees progress on a slow link.</summary>
    private const int SlowCallBytes = 256 * 1024;

    /// <summary>On a fast link, a whole batch in one call saves both ends wake-ups.</summary>
    private const int FastCallBytes = 2 << 20;

    /// <summary>The bytes per second that make a link fast; more than the kernel's buffers can absorb.</summary>
    private const int FastLinkBytes = 8 << 20;
    private const int LargeBytesMin = 64 * 1024;

    private long _windowStartMs;
    private long _windowBytes;

    /// <summary>Keeps the backlog in the sender, where small messages can overtake it.</summary>
    internal static void LimitUnsentBytes(Socket socket, int bytes = SlowCallBytes) =>
        LinuxSockets.LimitUnsentBytes(socket, bytes);

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            var sent = await socket.SendAsync(bytes, SocketFlags.None, cancellationToken);
            bytes = bytes[sent..];
        }
    }

    public ValueTask WriteAsync(List<ArraySegment<byte>> segments) => SendAsync(socket, segments);

    protected override void Sent(int bytes)
    {
        if (bytes < LargeBytesMin)
            return;
        liveness.RecordActivity();
        _windowBytes += bytes;
        var nowMs = Environment.TickCount64;
        var isSlow = nowMs - _windowStartMs > TimeSpan.MillisecondsPerSecond;
        if (!isSlow && _windowBytes < FastLinkBytes)
            return;
        (CallBytesMax, _windowStartMs, _windowBytes) = (isSlow ? SlowCallBytes : FastCallBytes, nowMs, 0);
        LimitUnsentBytes(socket, CallBytesMax);
    }
}
