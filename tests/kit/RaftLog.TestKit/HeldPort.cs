using System.Net;
using System.Net.Sockets;

namespace RaftLog.TestKit;

/// <summary>
/// A loopback port that is bound without listening, so that the OS gives it to no other test. On a system where the
/// bound socket would defeat the port's purpose, the port is released at once.
/// </summary>
internal sealed class HeldPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    private HeldPort(bool staysBound)
    {
        _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        EndPoint = (IPEndPoint)_socket.LocalEndPoint!; // bound
        if (!staysBound)
            _socket.Dispose();
    }

    internal IPEndPoint EndPoint { get; }

    /// <summary>A port that refuses connections. macOS would drop a SYN to a bound port instead.</summary>
    internal static HeldPort Refusing() => new(staysBound: !OperatingSystem.IsMacOS());

    /// <summary>A port for a listener that starts later. Only Linux lets that listener share a bound port.</summary>
    internal static HeldPort ForListener() => new(staysBound: OperatingSystem.IsLinux());

    public void Dispose() => _socket.Dispose();
}
