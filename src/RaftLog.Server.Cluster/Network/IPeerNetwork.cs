using Microsoft.AspNetCore.Connections;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Network;

/// <summary>Carries all inter-broker traffic. Thread-safe.</summary>
internal interface IPeerNetwork : IPeerTransport, IPeerCalls, IAsyncDisposable
{
    /// <summary>The other brokers that are connected, in no particular order.</summary>
    IReadOnlyCollection<NodeId> Connected { get; }

    /// <summary>The other brokers that are known to be down, because their hosts refuse connections.</summary>
    IReadOnlyCollection<NodeId> Refusing { get; }

    /// <summary>The peers at whose address a broker of another cluster responds.</summary>
    IReadOnlyCollection<NodeId> InOtherCluster { get; }

    /// <summary>The running peers whose release is too old to connect to this broker.</summary>
    IReadOnlyCollection<NodeId> TooOld { get; }

    /// <summary>The status of the links to other brokers. A broker that is not listed is unreachable.</summary>
    IReadOnlyList<LinkStatus> Links { get; }

    /// <summary>
    /// The number of messages dropped since startup because a connection was down or a queue was full.
    /// </summary>
    long MessagesDropped { get; }

    /// <summary>
    /// Starts delivering incoming traffic to <paramref name="receiver"/> and <paramref name="calls"/>. Called once.
    /// </summary>
    void Start(IPeerReceiver receiver, IPeerCallHandler calls);

    /// <summary>Drops the node heartbeats of the processes that <paramref name="accepts"/> rejects.</summary>
    void FilterHeartbeats(Func<PeerIdentity, bool> accepts);

    /// <summary>Sets the peers and their addresses. Peers that are no longer listed are disconnected.</summary>
    void SetPeers(IReadOnlyDictionary<NodeId, PeerAddress> peers);

    /// <summary>
    /// Completes when every current peer has responded or has failed its first connection attempt. By then, any
    /// reachable peer that remembers a newer generation of this broker's data directory has reported it.
    /// </summary>
    Task WaitForFirstContactAsync();

    /// <summary>
    /// Tries a new connection to a peer with the secret and certificates that this broker would start with now. Open
    /// connections prove nothing, because they outlast both.
    /// </summary>
    /// <returns>A clause with the reason that a restarted broker could not connect, or null.</returns>
    Task<string?> CheckRejoinAsync(NodeId peer, CancellationToken cancellationToken);

    /// <summary>Sets the cluster id and history. Until then the network carries only RPCs.</summary>
    void BindToCluster(string clusterId, IHistoryCheck history);

    /// <summary>Serves an inbound peer connection until it closes.</summary>
    Task OnConnectedAsync(ConnectionContext connection);
}
