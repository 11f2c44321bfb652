using System.Net;
using System.Net.Sockets;

namespace RaftLog.TestKit.Network;

/// <summary>
/// A TCP proxy. It listens, accepts and closes connections; a handler chooses each connection's target, and what
/// happens to its traffic. Thread-safe.
/// </summary>
internal sealed class TcpProxy : IDisposable
{
    private readonly TcpListener _listener;
    private readonly Func<ProxyConnection, Task> _handler;
    private readonly CloseWith _closeWith;
    private readonly List<ProxyConnection> _open = [];
    private bool _isDisposed;

    /// <param name="handler">Serves one connection, which is closed when the returned task ends.</param>
    /// <param name="closeWith">The way in which the proxy closes its connections.</param>
    /// <param name="listenOn">The address to listen on; null for a free port of 127.0.0.1.</param>
    internal TcpProxy(
        Func<ProxyConnection, Task> handler,
        CloseWith closeWith = CloseWith.Fin,
        IPEndPoint? listenOn = null
    )
    {
        (_handler, _closeWith) = (handler, closeWith);
        _listener = new TcpListener(listenOn ?? new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Start();
        EndPoint = (IPEndPoint)_listener.LocalEndpoint;
        _ = AcceptAllAsync();
    }

    internal IPEndPoint EndPoint { get; }

    /// <summary>The open connections, in the order of acceptance.</summary>
    internal IReadOnlyList<ProxyConnection> Connections
    {
        get
        {
            lock (_open)
                return [.. _open];
        }
    }

    /// <summary>Closes the open connections. New connections are still accepted.</summary>
    internal void CloseConnections()
    {
        foreach (var connection in Connections)
            connection.Dispose();
    }

    public void Dispose()
    {
        lock (_open)
            _isDisposed = true;
        _listener.Dispose();
        CloseConnections();
    }

    private async Task AcceptAllAsync()
    {
        try
        {
            while (true)
                Admit(new ProxyConnection(await _listener.AcceptSocketAsync(), _closeWith));
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException)
        {
            // The proxy is disposed.
        }
    }

    private void Admit(ProxyConnection connection)
    {
        lock (_open)
        {
            if (_isDisposed)
            {
                connection.Dispose();
                return;
            }

            _open.Add(connection);
        }

        // A slow handler must not delay the next accept.
        _ = Task.Run(() => ServeAsync(connection));
    }

    private async Task ServeAsync(ProxyConnection connection)
    {
        try
        {
            await _handler(connection);
        }
        catch (Exception e) when (ProxyConnection.IsDisconnect(e))
        {
            // The client, the server or a fault has ended the connection.
        }
        finally
        {
            lock (_open)
                _open.Remove(connection);
            connection.Dispose();
        }
    }
}
