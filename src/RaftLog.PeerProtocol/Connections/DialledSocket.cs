using System.IO.Pipelines;
using System.Net.Sockets;
using RaftLog.PeerProtocol.Handshake;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>A socket on which this node has completed the handshake, and has sent no frame yet.</summary>
internal sealed record DialledSocket(
    HandshakeResult Handshake,
    Socket Socket,
    Stream Stream,
    PipeReader Input,
    IPeerOutput Output,
    Liveness Liveness
)
{
    /// <summary>The reason that the dialler fell back to plaintext; null if it did not.</summary>
    internal string? TlsFailure { get; init; }

    /// <summary>Closes a socket that no <see cref="OutboundConnection"/> has taken over.</summary>
    internal async Task CloseAsync()
    {
        await Input.CompleteAsync();
        await Stream.DisposeAsync();
        Socket.Dispose();
    }
}
