using Microsoft.AspNetCore.Connections;

namespace RaftLog.PeerProtocol;

/// <summary>
/// The Kestrel connection handler for the peer listener: <c>listenOptions.Run(handler.OnConnectedAsync)</c>. The
/// transport terminates TLS (<see cref="PeerTransportOptions.ServerTls"/>), so the listener must not.
/// </summary>
/// <param name="transport">The broker's transport.</param>
public sealed class PeerConnectionHandler(PeerTransport transport) : ConnectionHandler
{
    /// <summary>Serves a connection until it closes.</summary>
    public override Task OnConnectedAsync(ConnectionContext connection) => transport.AcceptAsync(connection);
}
