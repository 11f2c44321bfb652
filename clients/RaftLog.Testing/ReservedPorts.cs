using System.Net;
using System.Net.Sockets;

namespace RaftLog.Testing;

/// <summary>
/// Keeps other sockets from a broker's ports while the broker is stopped, except on macOS. Clients get "connection
/// refused". Only Linux lets the broker listen on a reserved port, so only there is a port never free.
/// </summary>
internal sealed class ReservedPorts : IDisposable
{
    private readonly Dictionary<int, Socket> _sockets = [];

    /// <summary>On Linux, replaces port 0 on the loopback address by a free port, and reserves it.</summary>
    internal int Choose(string address, int port) =>
        OperatingSystem.IsLinux() && (address, port) is ("127.0.0.1", 0) ? Reserve(0) : port;

    /// <summary>Returns the port, which the OS chooses if <paramref name="port"/> is 0.</summary>
    internal int Reserve(int port)
    {
        // macOS drops a SYN to a port that is bound without listening, so clients would wait for their timeout.
        if (OperatingSystem.IsMacOS() || _sockets.ContainsKey(port))
            return port;
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            port = ((IPEndPoint)socket.LocalEndPoint!).Port;
            _sockets[port] = socket;
        }
        catch (SocketException)
        {
            // Lingering connections still occupy the port, so the OS does not reassign it yet.
            socket.Dispose();
        }

        return port;
    }

    /// <summary>Releases the ports before the broker binds them, where two sockets cannot share a port.</summary>
    internal void OnBrokerStarting()
    {
        if (!OperatingSystem.IsLinux())
            Dispose();
    }

    public void Dispose()
    {
        foreach (var socket in _sockets.Values)
            socket.Dispose();
        _sockets.Clear();
    }
}
