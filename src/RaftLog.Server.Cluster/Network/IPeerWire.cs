using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Network;

/// <summary>Decides when the traffic of <see cref="MemoryPeers"/> arrives. Thread-safe.</summary>
internal interface IPeerWire
{
    /// <summary>Runs <paramref name="arrive"/> later, in the order of the calls for these two brokers.</summary>
    void Send(NodeId from, NodeId to, Action arrive);

    /// <summary>Completes when an RPC's request or response arrives. These may overtake other traffic.</summary>
    Task TravelAsync(NodeId from, NodeId to);
}
