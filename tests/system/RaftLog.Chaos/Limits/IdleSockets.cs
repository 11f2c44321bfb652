using System.Net;
using System.Net.Sockets;

namespace RaftLog.Chaos.Limits;

/// <summary>Connections that never read.</summary>
internal sealed class IdleSockets : IDisposable
{
    private readonly List<Socket> _sockets = [];

    /// <summary>Opens another connection and sends <paramref name="bytes"/> on it.</summary>
    internal void Add(string address, ReadOnlySpan<byte> bytes = default)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Connect(IPEndPoint.Parse(address));
        if (!bytes.IsEmpty)
            socket.Send(bytes);
    }

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());
}
