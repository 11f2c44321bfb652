using System.Collections.Concurrent;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// The other brokers and their addresses. The sources are the configured seeds, the registered brokers, and discovered
/// brokers. Pushes changes to the network and the Raft groups.
/// </summary>
internal sealed class PeerDirectory
{
    private readonly NodeId _self;
    private readonly IPeerNetwork _network;
    private readonly ReplicationHost _host;
    private readonly ImmutableDictionary<NodeId, PeerAddress> _seeds;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<NodeId, bool> _hasOtherDirectory = [];
    private ImmutableDictionary<NodeId, PeerAddress> _peers;
    private ImmutableDictionary<NodeId, PeerEndpoint> _discovered = ImmutableDictionary<NodeId, PeerEndpoint>.Empty;
    private volatile MetadataImage _image = MetadataImage.Empty;

    internal PeerDirectory(NodeId self, ClusterOptions options, IPeerNetwork network, ReplicationHost host)
    {
        (_self, _network, _host) = (self, network, host);
        _seeds = options
            .Seeds.Where(s => s.Id != self.Value)
            .ToImmutableDictionary(
                static s => new NodeId(s.Id),
                static s =>
                {
                    var (name, port) = HostAddress.Split(s.Address);
                    return new PeerAddress(name, port);
                }
            );
        _peers = _seeds;
        network.FilterHeartbeats(AcceptsHeartbeat);
    }

    /// <summary>The other brokers. Thread-safe.</summary>
    internal IEnumerable<NodeId> Others => Volatile.Read(ref _peers).Keys;

    /// <summary>
    /// True if the broker's last heartbeat came from another data directory than the registered one. Thread-safe.
    /// </summary>
    internal bool HasOtherDirectory(NodeId broker) => _hasOtherDirectory.GetValueOrDefault(broker);

    /// <summary>
    /// Passes the configured seeds to the network, so that RPCs work before any metadata is available.
    /// </summary>
    internal void ConnectToSeeds() => _network.SetPeers(_seeds);

    /// <summary>Enables failure detection for the peers, which allows Raft groups to quiesce.</summary>
    internal void StartFailureDetection() => _host.Peers.Set([.. Others]);

    /// <summary>Updates the peers from the registered brokers. Thread-safe.</summary>
    internal void ApplyMetadata(MetadataImage image)
    {
        lock (_gate)
        {
            _image = image;
            _discovered = _discovered.RemoveRange(image.Brokers.Values.Select(static broker => broker.Id));
            Update();
        }
    }

    /// <summary>
    /// Adds brokers learned from a peer or from uncommitted metadata. Each entry lasts until the applied metadata
    /// contains that broker or catches up with the controller. Thread-safe.
    /// </summary>
    internal void AddDiscovered(IEnumerable<BrokerImage> brokers)
    {
        lock (_gate)
        {
            foreach (var broker in brokers)
            {
                if (broker.Id != _self && broker.Peer is { } endpoint && !_image.TryGetBroker(broker.Id, out _))
                    _discovered = _discovered.SetItem(broker.Id, endpoint);
            }

            Update();
        }
    }

    /// <summary>
    /// Drops the discovered brokers. Called once the local metadata is current, so any broker missing from the metadata
    /// has left the cluster. Thread-safe.
    /// </summary>
    internal void ClearDiscovered()
    {
        lock (_gate)
        {
            if (_discovered.IsEmpty)
                return;
            _discovered = ImmutableDictionary<NodeId, PeerEndpoint>.Empty;
            Update();
        }
    }

    /// <summary>
    /// Only the registered data directory has a broker's replicas and votes. The heartbeats of a wiped broker would
    /// make them look available, and those of a second process would look like constant restarts.
    /// </summary>
    private bool AcceptsHeartbeat(PeerIdentity peer)
    {
        if (!_image.TryGetBroker(peer.Node, out var broker))
            return true;
        var isOther = broker.NodeUuid != peer.NodeUuid;
        _hasOtherDirectory[peer.Node] = isOther;
        return !isOther;
    }

    private void Update()
    {
        var peers = _seeds.ToBuilder();
        foreach (var broker in _image.Brokers.Values)
        {
            if (broker.Id != _self && broker.Peer is { } endpoint)
                Add(broker.Id, endpoint);
        }

        foreach (var (broker, endpoint) in _discovered)
            Add(broker, endpoint);
        var isSame =
            peers.Count == _peers.Count && peers.All(p => _peers.TryGetValue(p.Key, out var known) && known == p.Value);
        if (isSame)
            return;
        var changed = peers.ToImmutable();
        Volatile.Write(ref _peers, changed);
        _network.SetPeers(changed);
        _host.Peers.Set([.. changed.Keys]);

        // A seed's configured address comes first, because operators use it to correct a registered address. A seed
        // that has moved is still reached where it has registered.
        void Add(NodeId broker, PeerEndpoint endpoint)
        {
            var address = new PeerAddress(endpoint.Host, endpoint.Port);
            peers[broker] =
                _seeds.TryGetValue(broker, out var seed) && seed != address
                    ? seed with
                    {
                        Fallback = address,
                    }
                    : address;
        }
    }
}
