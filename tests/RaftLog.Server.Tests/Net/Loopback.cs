using System.Net;
using System.Net.Sockets;

namespace RaftLog.Server.Tests.Net;

/// <summary>What of loopback the machine of the tests has.</summary>
internal static class Loopback
{
    /// <summary>
    /// A port that is free at both addresses of localhost. On Linux the system gives it to nobody else until the socket
    /// is disposed, and a listener may have it meanwhile. Elsewhere the two cannot have it together, and the socket is
    /// closed already.
    /// </summary>
    internal static Socket HoldPort(out int port)
    {
        var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = true };
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, 0));
        port = ((IPEndPoint)socket.LocalEndPoint!).Port; // bound
        if (!OperatingSystem.IsLinux())
            socket.Dispose();
        return socket;
    }

    /// <summary>Skips the test where nothing can listen on ::1.</summary>
    internal static void NeedsIPv6()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        }
        catch (SocketException e)
        {
            Assert.Skip($"This machine has no ::1: {e.Message}");
        }
    }
}
