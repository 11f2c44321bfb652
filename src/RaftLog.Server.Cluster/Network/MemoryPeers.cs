using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Server.Cluster.Network;

/// <summary>
/// An in-process network between brokers. Messages arrive in order and are dropped on cut links. As on the real
/// network, brokers of different clusters or histories cannot communicate.
/// </summary>
/// <param name="wire">Null delivers without a delay.</param>
internal sealed class MemoryPeers(IPeerWire? wire = null)
{
    private readonly IPeerWire _wire = wire ?? new ImmediateWire();
    private readonly ConcurrentDictionary<NodeId, Port> _ports = [];
    private readonly ConcurrentDictionary<(NodeId From, NodeId To), bool> _cuts = [];

    /// <summary>The number of delivered calls of each kind.</summary>
    internal ConcurrentDictionary<PeerCallKind, int> Calls { get; } = [];

    /// <summary>The number of sent messages of each kind.</summary>
    internal ConcurrentDictionary<Traffic, long> Messages { get; } = [];

    /// <param name="self">The connecting broker.</param>
    /// <param name="time">The clock for the timeouts of its calls.</param>
    /// <param name="isImpostor">
    /// True for a second broker with a duplicate id. It can send, but messages to that id go to the first broker.
    /// </param>
    internal IPeerNetwork Open(PeerIdentity self, TimeProvider time, bool isImpostor = false)
    {
        var port = new Port(this, self, time);
        if (!isImpostor)
            _ports[self.Node] = port;
        return port;
    }

    /// <summary>Cuts the links between a broker and the given brokers, in both directions.</summary>
    internal void Isolate(int node, params int[] from)
    {
        foreach (var other in from)
        {
            _cuts[(new NodeId(node), new NodeId(other))] = true;
            _cuts[(new NodeId(other), new NodeId(node))] = true;
            if (_ports.TryGetValue(new NodeId(node), out var a))
                a.NotifyUnreachable(new NodeId(other));
            if (_ports.TryGetValue(new NodeId(other), out var b))
                b.NotifyUnreachable(new NodeId(node));
        }
    }

    internal void Heal() => _cuts.Clear();

    private Port? Reach(Port from, NodeId to, bool isCall)
    {
        if (!_ports.TryGetValue(to, out var port) || !port.IsUp || !from.IsUp)
            return null;
        if (_cuts.ContainsKey((from.Self.Node, to)) || (isCall && _cuts.ContainsKey((to, from.Self.Node))))
            return null;
        if (!from.Knows(to))
            return null;
        if (from.Self.ClusterId is null || port.Self.ClusterId is null)
            return isCall ? port : null;
        return from.Self.ClusterId == port.Self.ClusterId && from.TryHandshake(port) ? port : null;
    }

    private void Closed(Port port)
    {
        ((ICollection<KeyValuePair<NodeId, Port>>)_ports).Remove(new(port.Self.Node, port));
        foreach (var other in _ports.Values)
            other.NotifyUnreachable(port.Self.Node);
    }

    internal enum Traffic
    {
        NodeHeartbeat,
        MetadataGroup,
        PartitionGroup,
    }

    private sealed class Port(MemoryPeers network, PeerIdentity self, TimeProvider time) : IPeerNetwork
    {
        private readonly CancellationTokenSource _closed = new();
        private readonly ConcurrentDictionary<NodeId, Guid> _acceptedIncarnations = [];
        private volatile IHistoryCheck? _history;
        private volatile Func<PeerIdentity, bool> _acceptsHeartbeat = static _ => true;
        private IPeerReceiver? _receiver;
        private IPeerCallHandler? _calls;
        private volatile IReadOnlyDictionary<NodeId, PeerAddress> _peers = new Dictionary<NodeId, PeerAddress>();

        public PeerIdentity Self { get; private set; } = self;

        public bool IsUp => _calls is not null && !_closed.IsCancellationRequested;

        public IReadOnlyCollection<NodeId> Connected =>
            [.. _peers.Keys.Where(p => network.Reach(this, p, isCall: false) is not null)];

        public IReadOnlyCollection<NodeId> Refusing =>
            [.. _peers.Keys.Where(p => !network._ports.ContainsKey(p) && !network._cuts.ContainsKey((Self.Node, p)))];

        public IReadOnlyCollection<NodeId> InOtherCluster =>
            [
                .. _peers.Keys.Where(p =>
                    (Self.ClusterId, network._ports.GetValueOrDefault(p)?.Self.ClusterId) is ({ } own, { } other)
                    && own != other
                ),
            ];

        public IReadOnlyCollection<NodeId> TooOld => []; // this network has no protocol versions

        public IReadOnlyList<LinkStatus> Links =>
            [.. Connected.Select(static p => new LinkStatus(p.Value, IsUp: true, RoundTrip: null, Failure: null))];

        public long MessagesDropped => 0;

        public Task WaitForFirstContactAsync() => Task.CompletedTask;

        public Task<string?> CheckRejoinAsync(NodeId peer, CancellationToken cancellationToken) =>
            Task.FromResult<string?>(null); // this network has no credentials

        public void ExtendReadTimeout(TimeSpan timeout)
        {
            // An in-memory link has no read timeout.
        }

        public bool IsBacklogged(NodeId peer) => false;

        public bool Knows(NodeId node) => _peers.ContainsKey(node);

        public void NotifyUnreachable(NodeId peer)
        {
            if (IsUp)
                network._wire.Send(peer, Self.Node, () => _receiver?.PeerUnreachable(peer, isDisconnected: true));
        }

        public void Start(IPeerReceiver receiver, IPeerCallHandler calls) => (_receiver, _calls) = (receiver, calls);

        public void FilterHeartbeats(Func<PeerIdentity, bool> accepts) => _acceptsHeartbeat = accepts;

        public void SetPeers(IReadOnlyDictionary<NodeId, PeerAddress> peers) => _peers = peers;

        public void BindToCluster(string clusterId, IHistoryCheck history) =>
            (_history, Self) = (history, Self with { ClusterId = clusterId });

        /// <summary>Compares the histories of two bound ports. Success lasts until either broker restarts.</summary>
        public bool TryHandshake(Port peer)
        {
            if (_acceptedIncarnations.GetValueOrDefault(peer.Self.Node) == peer.Self.Incarnation)
                return true;
            if (
                (_history, peer._history) is not ({ } own, { } other)
                || (own.Check(peer.Self.Node, other.Position) ?? other.Check(Self.Node, own.Position)) is not null
            )
                return false;
            _acceptedIncarnations[peer.Self.Node] = peer.Self.Incarnation;
            return true;
        }

        public Task OnConnectedAsync(ConnectionContext connection) =>
            throw new InvalidOperationException("The in-memory peer network does not accept connections.");

        public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries)
        {
            const long FrameBytesMax = 1 << 20;
            if (network.Reach(this, message.To, isCall: false) is not { } to)
                return;
            if (message.Kind != RaftMessageKind.AppendEntries || message.LastIndex <= message.PrevIndex)
            {
                message.Chunk?.AddReference();
                Post(to, group, message, []);
                return;
            }

            var range = new List<LogEntry>();
            var sent = message;
            if (entries.TryReadFromMemory(message.PrevIndex + 1, message.LastIndex, FrameBytesMax, range))
                PostRange(to, group, sent, range);
            else
                _ = Task.Run(() => ReadAndPost(to, group, sent, entries));
        }

        public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat)
        {
            if (network.Reach(this, to, isCall: false) is { } port && port._acceptsHeartbeat(Self))
                Enqueue(port, Traffic.NodeHeartbeat, () =>
                    port._receiver!.HeartbeatReceived(Self.Node, Self.Incarnation, heartbeat)
                );
        }

        public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point)
        {
            var copy = point;
            if (network.Reach(this, to, isCall: false) is { } port)
                Enqueue(port, KindOf(point.Group), () =>
                    port._receiver!.QuiesceReceived(Self.Node, Self.Incarnation, step, copy)
                );
        }

        public TimeProvider Time => time;

        public async Task<ReadOnlyMemory<byte>> CallUntilAsync(
            NodeId to,
            byte kind,
            ReadOnlyMemory<byte> request,
            CancellationToken deadline
        )
        {
            await network._wire.TravelAsync(Self.Node, to).WaitAsync(deadline);
            if (network.Reach(this, to, isCall: true) is not { } port)
                throw new PeerCallException("connection refused");
            network.Calls.AddOrUpdate((PeerCallKind)kind, 1, static (_, n) => n + 1);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(
                deadline,
                port._closed.Token,
                _closed.Token
            );
            try
            {
                var response = await port._calls!.HandleAsync(Self, kind, request, either.Token)
                    .AsTask()
                    .WaitAsync(either.Token)
                    .ConfigureAwait(false);
                await network._wire.TravelAsync(to, Self.Node).WaitAsync(either.Token);
                return network.Reach(this, to, isCall: true) is null
                    ? throw new PeerCallException("connection reset")
                    : response;
            }
            catch (Exception e) when (e is not PeerCallException && !deadline.IsCancellationRequested)
            {
                throw new PeerCallException(e.Message, e);
            }
        }

        public ValueTask DisposeAsync()
        {
            if (_closed.IsCancellationRequested)
                return ValueTask.CompletedTask;
            _closed.Cancel();
            network.Closed(this);
            return ValueTask.CompletedTask;
        }

        private void ReadAndPost(Port to, RaftGroupId group, RaftMessage message, IEntrySource entries)
        {
            var range = new List<LogEntry>();
            if (entries.TryRead(message.Term, message.PrevIndex + 1, message.LastIndex, bytesMax: 1 << 20, range))
                PostRange(to, group, message, range);
        }

        private void PostRange(Port to, RaftGroupId group, RaftMessage message, List<LogEntry> range) =>
            Post(to, group, message with { LastIndex = range[^1].LastIndex }, [.. range]);

        private void Post(Port to, RaftGroupId group, RaftMessage message, LogEntry[] entries) =>
            Enqueue(to, KindOf(group), () =>
            {
                if (network.Reach(this, to.Self.Node, isCall: false) == to)
                    to._receiver!.Deliver(group, message, entries);
                else
                    Release(message, entries);
            });

        private static void Release(in RaftMessage message, LogEntry[] entries)
        {
            foreach (var entry in entries)
                entry.Payload?.Release();
            message.Chunk?.Release();
        }

        private static Traffic KindOf(RaftGroupId group) =>
            group == RaftGroupId.ClusterMetadata ? Traffic.MetadataGroup : Traffic.PartitionGroup;

        private void Enqueue(Port to, Traffic kind, Action arrive)
        {
            network.Messages.AddOrUpdate(kind, 1, static (_, n) => n + 1);
            network._wire.Send(Self.Node, to.Self.Node, arrive);
        }
    }
}
