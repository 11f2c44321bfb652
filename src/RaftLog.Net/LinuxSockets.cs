using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace RaftLog.Net;

/// <summary>Socket calls that only Linux has, or that are cheaper than their equivalents in .NET.</summary>
public static partial class LinuxSockets
{
    private const int TcpNotSentLowWatermark = 25;
    private const int DontWait = 0x40;
    private const int NoSignal = 0x4000;

    /// <summary>
    /// Sets TCP_NOTSENT_LOWAT. Unlike SO_SNDBUF, it does not limit the bytes in flight. Does nothing on other systems.
    /// </summary>
    public static void LimitUnsentBytes(Socket socket, int bytes)
    {
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpNotSentLowWatermark, BitConverter.GetBytes(bytes));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is closed, or a sandbox does not support the option.
        }
    }

    /// <summary>
    /// Returns the number of bytes that the kernel accepts without waiting; 0 after an error and on other systems. The
    /// caller sends the rest through <see cref="Socket"/>, which waits or reports the error.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    internal static int TrySend(Socket socket, ReadOnlySpan<byte> bytes) =>
        OperatingSystem.IsLinux()
            ? (int)Math.Max(0, Send(socket.SafeHandle, bytes, (nuint)bytes.Length, DontWait | NoSignal))
            : 0;

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(SafeSocketHandle socket, ReadOnlySpan<byte> bytes, nuint length, int flags);
}
