using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace RaftLog.Net.Polling;

/// <summary>Accepts <see cref="PolledConnection"/>s for Kestrel.</summary>
/// <param name="listening">A listening socket, which this listener then owns.</param>
/// <param name="pollers">The threads that serve the connections.</param>
/// <param name="blocks">The memory of the connections' input pipes.</param>
/// <param name="slots">The bound on accepted connections; null for none.</param>
internal sealed class PolledListener(
    Socket listening,
    SocketPollers pollers,
    SocketBlockPool blocks,
    ConnectionSlots? slots
) : IConnectionListener
{
    /// <summary>The pause before another accept while the process has no file descriptor or memory left.</summary>
    private static readonly TimeSpan ExhaustionPause = TimeSpan.FromMilliseconds(50);

    private volatile bool _isUnbound;

    // LocalEndPoint is not null: the socket is bound.
    public EndPoint EndPoint { get; } = listening.LocalEndPoint!;

    /// <summary>Returns null once the listener is unbound.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (!_isUnbound)
        {
            Socket? socket = null;
            try
            {
                socket = await listening.AcceptAsync(cancellationToken);

                // A burst of connections must neither hold the runtime's thread, which also receives pongs, nor run
                // ahead of the handlers on the thread pool.
                await Task.Yield();
                if (IsClosedByRemoteEnd(socket))
                {
                    socket.Dispose();
                    continue;
                }

                var connection = new PolledConnection(socket, pollers.Next(), blocks);
                slots?.Take(connection);
                return connection;
            }
            catch (Exception e) when (IsExhaustion(e))
            {
                socket?.Dispose();
                await Task.Delay(ExhaustionPause, cancellationToken);
            }
            catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
            {
                // The remote end has already reset the connection, or the listener was unbound.
                socket?.Dispose();
            }
        }

        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _isUnbound = true;
        listening.Dispose();
        return default;
    }

    private static bool IsExhaustion(Exception e) =>
        e
            is OutOfMemoryException
                or SocketException
                {
                    SocketErrorCode: SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable
                };

    /// <summary>Recognizes a port probe, without the exceptions that a failed read would cost.</summary>
    private static bool IsClosedByRemoteEnd(Socket socket) =>
        socket.Poll(TimeSpan.Zero, SelectMode.SelectRead) && socket.Available == 0;
}
