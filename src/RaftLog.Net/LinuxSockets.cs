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

    /// <summary>Receives without waiting. Returns 0 at the end of the stream and after an error. Linux only.</summary>
    /// <param name="buffer">Not empty.</param>
    /// <param name="error">The error number, which the kernel reports only once; 0 after a success.</param>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    internal static int Receive(Socket socket, Span<byte> buffer, out int error)
    {
        var bytes = Receive(socket.SafeHandle, buffer, (nuint)buffer.Length, DontWait);
        error = bytes < 0 ? Marshal.GetLastPInvokeError() : 0;
        return (int)Math.Max(0, bytes);
    }

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(SafeSocketHandle socket, Span<byte> buffer, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(SafeSocketHandle socket, ReadOnlySpan<byte> bytes, nuint length, int flags);
}
