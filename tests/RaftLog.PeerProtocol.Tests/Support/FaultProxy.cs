using System.Net;
using System.Net.Sockets;

namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>A TCP proxy that can close connections, drop traffic, or change its target.</summary>
internal sealed class FaultProxy : IAsyncDisposable
{
    private readonly Socket _listener = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly List<Socket> _sockets = [];
    private readonly Lock _gate = new();
    private readonly Task _accepting;
    private volatile bool _isSwallowing;
    private volatile bool _isRefusing;

    internal FaultProxy(PeerAddress target)
    {
        Target = target;
        _listener.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        _listener.Listen();
        Address = new PeerAddress("::1", ((IPEndPoint)_listener.LocalEndPoint!).Port);
        _accepting = AcceptAsync();
    }

    internal PeerAddress Address { get; }

    internal PeerAddress Target { get; set; }

    /// <summary>Called after bytes were dropped.</summary>
    internal Action? Swallowed { get; set; }

    /// <summary>Starts dropping bytes in both directions. Connections stay open.</summary>
    internal void Swallow() => _isSwallowing = true;

    /// <summary>Forwards again on the same connections. The dropped bytes stay lost.</summary>
    internal void Resume() => _isSwallowing = false;

    /// <summary>Closes all connections and, from now on, each new one.</summary>
    internal void Refuse()
    {
        _isRefusing = true;
        Cut();
    }

    /// <summary>Closes existing connections, and forwards new ones again.</summary>
    internal void Heal()
    {
        // Must be atomic, or a connection made in between would work and then be closed.
        lock (_gate)
        {
            Cut();
            _isSwallowing = _isRefusing = false;
        }
    }

    /// <summary>Closes all connections.</summary>
    internal void Cut()
    {
        lock (_gate)
        {
            foreach (var socket in _sockets)
                socket.Dispose();
            _sockets.Clear();
        }
    }

    /// <summary>Closes one connection, counted in the order of acceptance.</summary>
    internal void Cut(int connection)
    {
        lock (_gate)
            _sockets.GetRange(2 * connection, 2).ForEach(static socket => socket.Dispose());
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        Cut();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var inner = await _listener.AcceptAsync();
                if (_isRefusing)
                {
                    inner.Dispose();
                    continue;
                }

                var outer = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await outer.ConnectAsync(Target.Host, Target.Port);
                lock (_gate)
                    _sockets.AddRange([inner, outer]);
                _ = CarryAsync(inner, outer);
                _ = CarryAsync(outer, inner);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The proxy is disposed, or its target is gone.
        }
    }

    private async Task CarryAsync(Socket from, Socket to)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (true)
            {
                var length = await from.ReceiveAsync(buffer);
                if (length == 0)
                    break;
                if (_isSwallowing)
                    Swallowed?.Invoke();
                else
                    await to.SendAsync(buffer.AsMemory(0, length));
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection was closed.
        }

        to.Dispose();
        from.Dispose();
    }
}
