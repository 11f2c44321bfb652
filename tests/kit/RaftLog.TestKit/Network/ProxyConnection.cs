using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace RaftLog.TestKit.Network;

/// <summary>
/// The two sockets of a connection through a <see cref="TcpProxy"/>. Any thread may dispose it, which closes both.
/// </summary>
internal sealed class ProxyConnection(Socket client, CloseWith closeWith) : IDisposable
{
    private const int ChunkBytesMax = 64 << 10;

    private readonly Socket _server = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private NetworkStream? _serverStream;

    /// <summary>A <see cref="Stopwatch"/> timestamp.</summary>
    internal long AcceptedAt { get; } = Stopwatch.GetTimestamp();

    internal NetworkStream Client { get; } = new(client);

    internal NetworkStream Server => _serverStream ?? throw new InvalidOperationException("Call ConnectAsync first.");

    /// <summary>Reads a stream as its bytes arrive. Each chunk is valid until the next one is read.</summary>
    internal static async IAsyncEnumerable<Memory<byte>> ChunksOf(Stream stream)
    {
        var buffer = new byte[ChunkBytesMax];
        while (await stream.ReadAsync(buffer) is > 0 and var length)
            yield return buffer.AsMemory(0, length);
    }

    /// <summary>True for the exceptions of a socket that has been closed, locally or by its peer.</summary>
    internal static bool IsDisconnect(Exception e) => e is IOException or SocketException or ObjectDisposedException;

    /// <summary>Connects to the proxy's target.</summary>
    internal async Task ConnectAsync(IPEndPoint server)
    {
        client.NoDelay = true;
        await _server.ConnectAsync(server);
        _serverStream = new NetworkStream(_server);
    }

    /// <summary>
    /// Relays one direction until its source ends. The source is not read while an item is being forwarded, so a slow
    /// receiver slows the sender. A socket error closes both sockets.
    /// </summary>
    internal async Task RelayAsync<T>(IAsyncEnumerable<T> source, Func<T, ValueTask> forward)
    {
        try
        {
            await foreach (var item in source)
                await forward(item);
        }
        catch (Exception e) when (IsDisconnect(e))
        {
            Dispose();
        }
    }

    /// <summary>Relays both directions until either ends.</summary>
    /// <param name="forward">Writes a chunk to the given stream, or injects a fault.</param>
    internal Task RelayBytesAsync(Func<Memory<byte>, Stream, ValueTask> forward) =>
        Task.WhenAny(
                RelayAsync(ChunksOf(Client), chunk => forward(chunk, Server)),
                RelayAsync(ChunksOf(Server), chunk => forward(chunk, Client))
            )
            .Unwrap();

    public void Dispose()
    {
        foreach (var socket in (Socket[])[client, _server])
        {
            try
            {
                // Without either, .NET chooses between FIN and RST by whether a read is pending.
                if (closeWith == CloseWith.Reset)
                    socket.LingerState = new LingerOption(enable: true, seconds: 0);
                else
                    socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception e) when (IsDisconnect(e))
            {
                // The socket is already closed, or was never connected.
            }

            socket.Dispose();
        }
    }
}
