using Microsoft.AspNetCore.Connections;
using RaftLog.Net;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol;

/// <summary>
/// The peer protocol over TCP (docs/internals/replication-protocol.md). A broker opens several connections to each
/// peer, one for each lane (<see cref="LaneKind"/>). Thread-safe unless noted otherwise.
/// </summary>
public sealed class PeerTransport : IPeerTransport, IPeerCalls, IAsyncDisposable
{
    /// <summary>The urgent, heartbeat, large entries and bulk lanes.</summary>
    private const int OtherLanes = 4;

    private readonly TransportContext _context;
    private readonly SocketBlockPool _blocks = new();
    private readonly CatchUpReader _reader;
    private readonly PeerAcceptor _acceptor;
    private readonly Lock _gate = new();
    private readonly PeerCounters _unknownPeerCounters = new();
    private readonly HashSet<Task> _stopping = [];
    private Dictionary<int, PeerLink> _links = [];
    private ITimer? _timer;
    private bool _isDisposed;

    /// <summary>Creates a transport that has no peers and is not yet started.</summary>
    /// <param name="options">The settings and dependencies.</param>
    /// <param name="receiver">Receives the peers' messages.</param>
    /// <param name="calls">Handles the peers' RPCs.</param>
    /// <exception cref="ArgumentException">The options are out of bounds.</exception>
    public PeerTransport(PeerTransportOptions options, IPeerReceiver receiver, IPeerCallHandler calls)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(receiver);
        ArgumentNullException.ThrowIfNull(calls);
        options.Validate();
        _reader = new CatchUpReader(threads: options.ReplicationLanes);
        _context = new TransportContext(options, _blocks, _reader, receiver, calls);
        _acceptor = new PeerAcceptor(_context, OnPeerConnected, CountersOf);
    }

    /// <summary>
    /// Replaces the set of peers. Removed peers are disconnected, and peers with a changed address are reconnected. An
    /// entry for this node is ignored. May be called at any time.
    /// </summary>
    public void SetPeers(IReadOnlyDictionary<NodeId, PeerAddress> peers)
    {
        ArgumentNullException.ThrowIfNull(peers);
        var obsolete = new List<PeerLink>();
        lock (_gate)
        {
            if (_isDisposed)
                return;
            var links = new Dictionary<int, PeerLink>();
            foreach (var (node, address) in peers)
            {
                if (node == _context.Options.SelfId)
                    continue;
                if (
                    _links.TryGetValue(node.Value, out var link)
                    && (link.Address.Host, link.Address.Port) == (address.Host, address.Port)
                )
                {
                    link.Address = address;
                    links.Add(node.Value, link);
                    continue;
                }

                link = new PeerLink(_context, node, address, ReplicationLanesFor(peers.Count));
                links.Add(node.Value, link);
                if (_timer is not null)
                    link.Start();
            }

            foreach (var link in _links.Values)
            {
                if (!links.TryGetValue(link.Node.Value, out var kept) || kept != link)
                    obsolete.Add(link);
            }

            Volatile.Write(ref _links, links);
            foreach (var link in obsolete)
                _stopping.Add(link.DisposeAsync().AsTask());
            _stopping.RemoveWhere(static stopping => stopping.IsCompleted);
        }
    }

    /// <summary>
    /// Records that this node has joined a cluster. Existing connections allow only RPCs, so they are drained and
    /// replaced.
    /// </summary>
    /// <param name="clusterId">1 to 255 bytes of UTF-8. Repeating the same id has no effect.</param>
    /// <param name="history">Rejects peers of another history; null accepts every peer with this cluster id.</param>
    /// <exception cref="InvalidOperationException">The node already belongs to a different cluster.</exception>
    public void BindToCluster(string clusterId, IHistoryCheck? history = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterId);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            System.Text.Encoding.UTF8.GetByteCount(clusterId),
            byte.MaxValue,
            nameof(clusterId)
        );
        lock (_gate)
        {
            if (_context.ClusterId == clusterId)
                return;
            if (_context.ClusterId is { } other)
                throw new InvalidOperationException($"This node belongs to cluster {other}, not to {clusterId}.");
            _context.Bind(clusterId, history);
        }

        _acceptor.RetireCallsOnly();
        foreach (var lane in Lanes)
        {
            if (lane.Current is { Handshake.IsCallsOnly: true } current)
                current.Retire();
        }
    }

    /// <summary>
    /// Applies a change of <see cref="PeerTransportOptions.SharedSecrets"/> to the open connections. They reconnect
    /// with the newest secret that the peer has too.
    /// </summary>
    public void ApplySharedSecrets()
    {
        _acceptor.CheckSecrets();
        foreach (var lane in Lanes)
        {
            if (lane.Current is { } connection)
                _context.CheckSecret(connection.Handshake, connection.Retire, connection.Close);
        }
    }

    /// <summary>Starts connecting to the peers. Further calls have no effect.</summary>
    public void Start()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_timer is not null)
                return;
            var interval = _context.Options.PingInterval;
            _timer = _context.Options.Time.CreateTimer(
                static state => ((PeerTransport)state!).Tick(),
                this,
                interval,
                interval
            );
            foreach (var link in _links.Values)
                link.Start();
        }
    }

    /// <summary>
    /// Completes when each currently known peer has failed a connection attempt, or has completed a handshake after
    /// <see cref="BindToCluster"/>. By then, every reachable peer that can detect a rollback of this broker's data
    /// directory has reported it.
    /// </summary>
    public Task WaitForFirstAttemptsAsync() =>
        Task.WhenAll(Links.Values.Select(static link => link.Urgent.FirstAttempt));

    /// <summary>Opens one more connection to a peer, and closes it after the handshake.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="secret">The only shared secret to prove; null for none.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <returns>The reason that the connection failed, or null.</returns>
    /// <exception cref="PeerCallException">The peer is not known.</exception>
    public async Task<string?> TryHandshakeAsync(NodeId peer, byte[]? secret, CancellationToken cancellationToken)
    {
        var dialler = new PeerDialler(_context, PeerLane.Bulk, () => secret is null ? [] : [secret]);
        var address = LinkTo(peer).Address;
        var failure = await TryAsync(address);
        return failure is not null && address.Fallback is { } other && await TryAsync(other) is null ? null : failure;

        async Task<string?> TryAsync(PeerAddress at)
        {
            try
            {
                await (await dialler.DialAsync(at, peer, cancellationToken)).CloseAsync();
                return null;
            }
            catch (Exception e) when (e is HandshakeRejectedException || PeerDialler.IsUnreachable(e))
            {
                cancellationToken.ThrowIfCancellationRequested();
                return e.Message;
            }
        }
    }

    /// <summary>Returns the connection status of each peer, ordered by node id.</summary>
    public IReadOnlyList<PeerStatus> ListPeers() =>
        [.. Links.Values.OrderBy(static link => link.Node.Value).Select(static link => link.Status())];

    /// <inheritdoc/>
    public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries)
    {
        Invariant.Check(message.From == _context.Options.SelfId);
        if (Links.TryGetValue(message.To.Value, out var link))
            link.Send(group, message, entries);
        else
            Interlocked.Increment(ref _unknownPeerCounters.Dropped);
    }

    /// <inheritdoc/>
    public bool IsBacklogged(NodeId peer) =>
        Links.TryGetValue(peer.Value, out var link) && link.Urgent.Current is { IsPongOverdue: true };

    /// <inheritdoc/>
    public void ExtendReadTimeout(TimeSpan timeout) => _context.ReadTimeout = timeout;

    /// <inheritdoc/>
    public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat)
    {
        if (Links.TryGetValue(to.Value, out var link))
            link.SendHeartbeat(heartbeat);
    }

    /// <inheritdoc/>
    public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point)
    {
        if (Links.TryGetValue(to.Value, out var link))
            link.SendQuiesce(step, point);
    }

    /// <inheritdoc/>
    public TimeProvider Time => _context.Options.Time;

    /// <inheritdoc/>
    public async Task<ReadOnlyMemory<byte>> CallUntilAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(request.Length, IPeerCalls.BytesMax, nameof(request));
        var link = LinkTo(to);
        var copy = _context.Options.Payloads.Copy(request.Span);
        try
        {
            return await link.CallAsync(kind, copy, deadline);
        }
        finally
        {
            copy.Release();
        }
    }

    /// <summary>Closes all connections and waits for their tasks.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] stopping;
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            _timer?.Dispose();
            foreach (var link in _links.Values)
                _stopping.Add(link.DisposeAsync().AsTask());
            stopping = [.. _stopping];
        }

        await Task.WhenAll(stopping);
        await _acceptor.StopAsync();
        _reader.Dispose();
        _blocks.Dispose();
    }

    /// <summary>Test hook, called when a lane connects, disconnects or measures a round trip.</summary>
    internal Action? LanesChanged
    {
        get => _context.LanesChanged;
        set => _context.LanesChanged = value;
    }

    internal Task AcceptAsync(ConnectionContext connection) => _acceptor.AcceptAsync(connection);

    private Dictionary<int, PeerLink> Links => Volatile.Read(ref _links);

    internal IEnumerable<OutboundLane> Lanes => Links.Values.SelectMany(static link => link.Lanes);

    private PeerLink LinkTo(NodeId peer) =>
        Links.GetValueOrDefault(peer.Value) ?? throw new PeerCallException($"Node {peer} is not a known peer.");

    /// <summary>Leaves half of the connections for reconnects, and for brokers that join later.</summary>
    private int ReplicationLanesFor(int peers) =>
        Math.Clamp((_context.Options.ConnectionsMax / 2 / peers) - OtherLanes, 1, _context.Options.ReplicationLanes);

    private void Tick()
    {
        foreach (var lane in Lanes)
            lane.Tick();

        _acceptor.Tick();
    }

    private void OnPeerConnected(PeerIdentity peer)
    {
        if (!Links.TryGetValue(peer.Node.Value, out var link))
            return;
        foreach (var lane in link.Lanes)
            lane.OnPeerConnected(peer);
    }

    private PeerCounters CountersOf(NodeId peer) =>
        Links.TryGetValue(peer.Value, out var link) ? link.Counters : _unknownPeerCounters;
}
