using System.Net;
using RaftLog.TestKit.Network;

namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>A TCP proxy that can close connections, drop traffic, or change its target.</summary>
internal sealed class FaultProxy : IAsyncDisposable
{
    private readonly TcpProxy _proxy;
    private readonly Lock _gate = new();
    private volatile bool _isSwallowing;
    private volatile bool _isRefusing;

    internal FaultProxy(PeerAddress target)
    {
        Target = target;
        _proxy = new TcpProxy(ServeAsync, CloseWith.Reset, new IPEndPoint(IPAddress.IPv6Loopback, 0));
    }

    internal PeerAddress Address => new("::1", _proxy.EndPoint.Port);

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
        // Must be atomic, or a connection made in between would be refused or lose its handshake.
        lock (_gate)
        {
            Cut();
            _isSwallowing = _isRefusing = false;
        }
    }

    /// <summary>Closes all connections.</summary>
    internal void Cut() => _proxy.CloseConnections();

    /// <summary>Closes one open connection, counted in the order of acceptance.</summary>
    internal void Cut(int connection) => _proxy.Connections[connection].Dispose();

    public ValueTask DisposeAsync()
    {
        _proxy.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task ServeAsync(ProxyConnection connection)
    {
        lock (_gate)
        {
            if (_isRefusing)
                return;
        }

        await connection.ConnectAsync(new IPEndPoint(IPAddress.Parse(Target.Host), Target.Port));
        await connection.RelayBytesAsync(ForwardAsync);
    }

#pragma warning disable CA1517 // It is passed as a delegate.
    private async ValueTask ForwardAsync(Memory<byte> chunk, Stream to)
#pragma warning restore CA1517
    {
        if (_isSwallowing)
            Swallowed?.Invoke();
        else
            await to.WriteAsync(chunk);
    }
}
