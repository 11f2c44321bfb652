using System.Net;
using System.Net.Sockets;

namespace RaftLog.Server.Tests.Net;

/// <summary>Helpers for the test machine's loopback addresses.</summary>
internal static class Loopback
{
    /// <summary>
    /// Reserves a port that is free on both localhost addresses. On Linux, the port stays reserved until the socket is
    /// disposed, and a listener can still bind it. Other systems cannot share the port, so the socket is returned
    /// closed.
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
