using System.Net.Sockets;
using RaftLog.Primitives;

namespace RaftLog.Storage.Objects;

/// <summary>
/// A TCP connection to an object store. It reports <see cref="TransferProgress"/>, and continues on the thread pool.
/// </summary>
/// <remarks>
/// The broker completes socket operations inline. TLS, signing and the SDKs' parsers must not run on a socket thread,
/// where they would delay all connections of that thread.
/// </remarks>
internal sealed class StoreConnectionStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private const int WriteBytesMax = 128 << 10;
    private const int TcpNotSentLowWater = 25;

    internal static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var socket = await HostConnector.ConnectAsync(
                context.DnsEndPoint.Host,
                context.DnsEndPoint.Port,
                cancellationToken
            );
            LimitUnsentBytes(socket);
            return new StoreConnectionStream(socket);
        }
        finally
        {
            await Task.Yield();
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        FinishAsync(base.ReadAsync(buffer, cancellationToken));

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            while (!buffer.IsEmpty)
            {
                var part = buffer[..Math.Min(buffer.Length, WriteBytesMax)];
                buffer = buffer[await FinishAsync(Socket.SendAsync(part, cancellationToken))..];
            }
        }
        catch (SocketException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>Without TCP_NOTSENT_LOWAT, the send buffer hides megabytes of a slow upload's progress.</summary>
    private static void LimitUnsentBytes(Socket socket)
    {
        try
        {
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption(
                    (int)ProtocolType.Tcp,
                    TcpNotSentLowWater,
                    BitConverter.GetBytes(2 * WriteBytesMax)
                );
        }
        catch (SocketException)
        {
            // Some sandboxes lack the option.
        }
    }

    private static async ValueTask<int> FinishAsync(ValueTask<int> transfer)
    {
        var waits = !transfer.IsCompleted;
        try
        {
            var bytes = await transfer;
            TransferProgress.Current?.Invoke();
            return bytes;
        }
        finally
        {
            if (waits)
                await Task.Yield();
        }
    }
}
