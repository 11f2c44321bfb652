using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace RaftLog.Chaos.Proxies;

/// <summary>
/// A TCP proxy between brokers. Each broker advertises a proxy address to its peers, and each pair has one
/// <see cref="Link"/> per direction. The kernel's socket table identifies the connecting broker, which requires neither
/// broker support nor privileges.
/// </summary>
/// <remarks>
/// Other listeners are not touched: a broker may be cut off from its peers and still be reached by clients.
/// </remarks>
internal sealed class PeerMesh : IDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly int[] _targets;
    private readonly SocketOwners? _owners;
    private readonly Link[,] _links;
    private readonly List<TcpListener> _listeners = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<(int From, int To, Socket Near, Socket Far)> _open = [];
    private int _rejectedConnections;

    /// <summary>Listens on one port per broker and forwards to that broker.</summary>
    /// <param name="fronts">The advertised ports.</param>
    /// <param name="targets">The ports that the brokers listen on.</param>
    /// <param name="processOf">
    /// Maps a broker index to its process id, or to null if the broker is down. If this function is null, all
    /// connections are attributed to <see cref="Client"/>.
    /// </param>
    internal PeerMesh(IReadOnlyList<int> fronts, IReadOnlyList<int> targets, Func<int, int?>? processOf)
    {
        (_targets, _owners) = ([.. targets], processOf is null ? null : new(targets.Count, processOf));
        var places = fronts.Count + 1;
        _links = new Link[places, places];
        for (var i = 0; i < _links.Length; i++)
            _links[i / places, i % places] = new Link();
        for (var i = 0; i < fronts.Count; i++)
        {
            var listener = new TcpListener(IPAddress.Loopback, fronts[i]);
            listener.Start();
            _listeners.Add(listener);
            _ = AcceptAsync(listener, i);
        }
    }

    /// <summary>
    /// The number of connections that did not come from a peer broker, or that closed before they were identified.
    /// </summary>
    internal int RejectedConnections => Volatile.Read(ref _rejectedConnections);

    /// <summary>The client's index, after the last broker's, in a mesh between the brokers and one client.</summary>
    internal int Client => _targets.Length;

    internal Link this[int from, int to] => _links[from, to];

    internal void HealAll()
    {
        foreach (var link in _links)
            link.Heal();
    }

    /// <summary>Resets every connection between two brokers, in both directions.</summary>
    internal void Reset(int one, int other)
    {
        List<(int From, int To, Socket Near, Socket Far)> open;
        lock (_open)
            open = [.. _open.Where(c => (c.From == one && c.To == other) || (c.From == other && c.To == one))];
        foreach (var connection in open)
            Close(connection.Near, connection.Far);
    }

    public void Dispose()
    {
        _stop.Cancel();
        foreach (var listener in _listeners)
            listener.Dispose();
        lock (_open)
        {
            foreach (var (_, _, near, far) in _open)
                Close(near, far);
        }
    }

    private async Task AcceptAsync(TcpListener listener, int to)
    {
        try
        {
            while (true)
            {
                // Identifying the peer is slow on a busy machine, and must not delay the next accept.
                var near = await listener.AcceptSocketAsync(_stop.Token);
                var acceptedAt = Stopwatch.GetTimestamp();
                _ = Task.Run(() => CarryAsync(near, to, acceptedAt));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The mesh is closed.
        }
    }

    private async Task CarryAsync(Socket near, int to, long acceptedAt)
    {
        var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.NoDelay = true;
        var from = CallerOf(near, to, acceptedAt);
        if (from < 0)
        {
            Interlocked.Increment(ref _rejectedConnections);
            Close(near, far);
            return;
        }

        lock (_open)
            _open.Add((from, to, near, far));
        try
        {
            // A TCP handshake needs both directions.
            await _links[from, to].PassAsync(0, _stop.Token);
            await _links[to, from].PassAsync(0, _stop.Token);
            await far.ConnectAsync(IPAddress.Loopback, _targets[to], _stop.Token);
            await Task.WhenAll(PumpAsync(near, far, _links[from, to]), PumpAsync(far, near, _links[to, from]));
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side disconnected; the other side gets a reset.
        }
        finally
        {
            lock (_open)
                _open.Remove((from, to, near, far));
            Close(near, far);
        }
    }

    private async Task PumpAsync(Socket from, Socket to, Link link)
    {
        var buffer = new byte[BufferBytes];
        try
        {
            while (true)
            {
                var read = await from.ReceiveAsync(buffer, _stop.Token);
                await link.PassAsync(read, _stop.Token);
                if (read == 0)
                {
                    to.Shutdown(SocketShutdown.Send);
                    return;
                }

                for (var sent = 0; sent < read; )
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), _stop.Token);
            }
        }
        catch
        {
            Close(from, to);
            throw;
        }
    }

    private int CallerOf(Socket near, int called, long acceptedAt)
    {
        if (_owners is null)
            return Client;
        var port = ((IPEndPoint)near.RemoteEndPoint!).Port; // never null for an accepted socket
        for (var i = 0; i < _targets.Length; i++)
        {
            if (i != called && _owners.Holds(i, port, acceptedAt))
                return i;
        }

        return -1;
    }

    private static void Close(Socket one, Socket other)
    {
        foreach (var socket in (Socket[])[one, other])
        {
            try
            {
                // Close with RST instead of FIN, as a kernel does for an unknown connection.
                socket.LingerState = new LingerOption(enable: true, seconds: 0);
            }
            catch (Exception e) when (e is ObjectDisposedException or SocketException)
            {
                // The socket is already closed, or never connected.
            }

            socket.Dispose();
        }
    }
}
