using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using RaftLog.TestKit.Network;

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
    private readonly int[] _targets;
    private readonly SocketOwners? _owners;
    private readonly Link[,] _links;
    private readonly List<TcpProxy> _proxies = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<ProxyConnection, (int From, int To)> _routes = [];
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

        // Connections end with RST, as a kernel ends an unknown connection.
        foreach (var (to, port) in fronts.Index())
            _proxies.Add(new(connection => ServeAsync(connection, to), CloseWith.Reset, new(IPAddress.Loopback, port)));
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
        foreach (var (connection, route) in _routes)
        {
            if (route == (one, other) || route == (other, one))
                connection.Dispose();
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        foreach (var proxy in _proxies)
            proxy.Dispose();
    }

    private async Task ServeAsync(ProxyConnection connection, int to)
    {
        var from = await CallerOfAsync(connection, to);
        if (from < 0)
        {
            Interlocked.Increment(ref _rejectedConnections);
            return;
        }

        _routes[connection] = (from, to);
        try
        {
            // A TCP handshake needs both directions.
            await _links[from, to].PassAsync(0, _stop.Token);
            await _links[to, from].PassAsync(0, _stop.Token);
            await connection.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _targets[to]));
            await Task.WhenAll(
                RelayAsync(connection, connection.Client, connection.Server, _links[from, to]),
                RelayAsync(connection, connection.Server, connection.Client, _links[to, from])
            );
        }
        finally
        {
            _routes.TryRemove(connection, out _);
        }
    }

    /// <summary>Relays one direction through its link. The sender's FIN, an empty chunk, passes the link too.</summary>
    private Task RelayAsync(ProxyConnection connection, NetworkStream from, NetworkStream to, Link link) =>
        connection.RelayAsync(ProxyConnection.ChunksOf(from).Append(Memory<byte>.Empty), async chunk =>
        {
            await link.PassAsync(chunk.Length, _stop.Token);
            if (chunk.IsEmpty)
                to.Socket.Shutdown(SocketShutdown.Send);
            else
                await to.WriteAsync(chunk);
        });

    private async Task<int> CallerOfAsync(ProxyConnection connection, int called)
    {
        if (_owners is null)
            return Client;
        var port = ((IPEndPoint)connection.Client.Socket.RemoteEndPoint!).Port; // never null for an accepted socket
        var owners = await _owners.FindAsync(port, connection.AcceptedAt);
        return owners.FirstOrDefault(owner => owner != called, -1);
    }
}
