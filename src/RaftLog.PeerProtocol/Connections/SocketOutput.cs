using System.Net.Sockets;
using RaftLog.Net;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Writes directly to the socket, without copying the segments.</summary>
/// <param name="socket">The connection.</param>
/// <param name="liveness">Notified when a large write completes.</param>
internal sealed class SocketOutput(Socket socket, Liveness liveness) : SegmentSender(CallBytesMax), IPeerOutput
{
    /// <summary>Large segments are split, so that the liveness check sees progress.</summary>
    private const int CallBytesMax = 256 * 1024;
    private const int LargeBytesMin = 64 * 1024;

    /// <inheritdoc/>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            var sent = await socket.SendAsync(bytes, SocketFlags.None, cancellationToken);
            bytes = bytes[sent..];
        }
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(List<ArraySegment<byte>> segments) => SendAsync(socket, segments);

    /// <inheritdoc/>
    protected override void Sent(int bytes)
    {
        if (bytes >= LargeBytesMin)
            liveness.RecordActivity();
    }
}
