using System.Net;
using System.Net.Sockets;

namespace RaftLog.Testing;

/// <summary>
/// Reserves a stopped broker's port until the broker restarts, except on macOS. Clients get "connection refused".
/// </summary>
internal sealed class ReservedPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    internal ReservedPort(int port)
    {
        // macOS drops a SYN to a port that is bound without listening, so clients would wait for their timeout.
        if (OperatingSystem.IsMacOS())
            return;
        try
        {
            _socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
        }
        catch (SocketException)
        {
            // Lingering connections still occupy the port, so the OS does not reassign it yet.
        }
    }

    /// <summary>Releases the port before the broker binds it, on systems where both sockets cannot share it.</summary>
    internal void OnBrokerStarting()
    {
        // Only Linux lets a second socket bind to a port that another socket has bound without listening.
        if (!OperatingSystem.IsLinux())
            Dispose();
    }

    public void Dispose() => _socket.Dispose();
}
