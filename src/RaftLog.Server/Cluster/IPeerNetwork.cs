using Microsoft.AspNetCore.Connections;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.PeerProtocol;

namespace RaftLog.Server.Cluster;

/// <summary>All of a broker's traffic with other brokers. Any thread.</summary>
internal interface IPeerNetwork : IPeerTransport, IPeerCalls, IAsyncDisposable
{
    /// <summary>The other brokers that are connected, in no particular order.</summary>
    IReadOnlyCollection<NodeId> Connected { get; }

    /// <summary>What is known of the way to other brokers. One that is not named is not reached.</summary>
    IReadOnlyList<LinkStatus> Links => [.. Connected.Select(static broker => new LinkStatus(broker.Value, IsUp: true, RoundTrip: null, Failure: null))];

    /// <summary>Messages that were dropped since the start, for want of a connection or of room.</summary>
    long MessagesDropped { get; }

    /// <summary>Begins: what arrives goes to <paramref name="receiver"/> and <paramref name="calls"/>. Called once.</summary>
    void Start(IPeerReceiver receiver, IPeerCallHandler calls);

    /// <summary>Says which other brokers there are and where; what is no longer named is let go.</summary>
    void SetPeers(IReadOnlyDictionary<NodeId, PeerEndpoint> peers);

    /// <summary>
    /// Completes when each broker named by now has been heard, or could not be reached at the first attempt: who remembers more of this broker's data
    /// directory than that holds has said so.
    /// </summary>
    Task HeardAsync() => Task.CompletedTask;

    /// <summary>Says which cluster this broker belongs to, once it knows. Until then it can make and answer calls and nothing else.</summary>
    void EnterCluster(string clusterId);

    /// <summary>Serves a connection that another broker made, to its end.</summary>
    Task OnConnectedAsync(ConnectionContext connection);
}
