using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RaftLog.Net.Polling;

namespace RaftLog.Net;

/// <summary>
/// Kestrel's socket transport, with <c>WaitForDataBeforeAllocatingBuffer</c> chosen per connection. That option costs a
/// second system call per read. A listener's first connections therefore each hold a block while they wait for data.
/// Further connections, of which thousands may be idle, rent a block only when data arrives.
/// An endpoint with <see cref="ListenEndPoint.IsPolled"/> gets a <see cref="PolledListener"/> instead, on Linux.
/// </summary>
/// <param name="options">Creates the transport options that the host has configured.</param>
/// <param name="loggers">The logger factory for connections.</param>
/// <param name="blocks">The memory of polled connections.</param>
/// <param name="socketThreads">The number of threads that serve the polled connections.</param>
public sealed class SocketListenerFactory(
    IOptionsFactory<SocketTransportOptions> options,
    ILoggerFactory loggers,
    SocketBlockPool? blocks = null,
    int socketThreads = SocketPoller.Threads
) : IConnectionListenerFactory, IDisposable
{
    /// <summary>The number of connections per listener that hold a block while idle: 16 MiB in total.</summary>
    public const int EagerMax = 256;

    private SocketPollers? _pollers;

    private SocketPollers Pollers =>
        _pollers ??= new(socketThreads, loggers.CreateLogger("RaftLog.Server.Connections"));

    /// <inheritdoc/>
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    )
    {
        if (endpoint is not ListenEndPoint own)
            return await ListenAsync(endpoint, null, null, cancellationToken);
        var listeners = new List<IConnectionListener>();
        foreach (var socket in own.Take())
        {
            // LocalEndPoint is not null: Take returns only bound sockets.
            listeners.Add(
                own.IsPolled && Epoll.IsSupported
                    ? new PolledListener(socket, Pollers, blocks ?? new SocketBlockPool(), own.Slots)
                    : await ListenAsync(socket.LocalEndPoint!, socket, own.Slots, cancellationToken)
            );
        }

        return listeners.Count == 1 ? listeners[0] : new JoinedListener(listeners);
    }

    /// <summary>Stops the socket threads.</summary>
    public void Dispose() => _pollers?.Dispose();

    private async Task<IConnectionListener> ListenAsync(
        EndPoint endpoint,
        Socket? socket,
        ConnectionSlots? slots,
        CancellationToken cancellationToken
    )
    {
        // Both listeners accept from the same socket.
        Socket Shared(EndPoint address) => socket ??= SocketTransportOptions.CreateDefaultBoundListenSocket(address);
        var eager = await Factory(Shared, waits: false).BindAsync(endpoint, cancellationToken);
        var lazy = await Factory(Shared, waits: true).BindAsync(endpoint, cancellationToken);
        return new Listener(eager, lazy, slots);
    }

    private SocketTransportFactory Factory(Func<EndPoint, Socket> bind, bool waits)
    {
        var own = options.Create(Options.DefaultName);
        own.CreateBoundListenSocket = bind;
        own.WaitForDataBeforeAllocatingBuffer = waits;
        return new SocketTransportFactory(Options.Create(own), loggers);
    }

    private sealed class Listener(IConnectionListener eager, IConnectionListener lazy, ConnectionSlots? slots)
        : IConnectionListener
    {
        private int _eagerCount;

        public EndPoint EndPoint => eager.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            var isEager = Volatile.Read(ref _eagerCount) < EagerMax;
            var connection = await (isEager ? eager : lazy).AcceptAsync(cancellationToken);
            if (connection is null)
                return null;
            slots?.Take(connection);
            if (!isEager)
                return connection;
            Interlocked.Increment(ref _eagerCount);
            connection.ConnectionClosed.UnsafeRegister(
                static state => Interlocked.Decrement(ref ((Listener)state!)._eagerCount),
                this
            );
            return connection;
        }

        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await eager.UnbindAsync(cancellationToken);
            await lazy.UnbindAsync(cancellationToken);
        }

        public async ValueTask DisposeAsync()
        {
            await eager.DisposeAsync();
            await lazy.DisposeAsync();
        }
    }
}
