using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Disks;

namespace RaftLog.Testing;

/// <summary>The extra settings of a broker that belongs to a cluster.</summary>
/// <param name="NodeId">The broker id, starting at 1.</param>
/// <param name="Seeds">The number of seed brokers, whose ids start at 1; 0 for a standalone broker.</param>
/// <param name="OpenNetwork">Connects the broker to the inter-broker network.</param>
internal sealed record ClusterNodeSettings(int NodeId, int Seeds, Func<PeerIdentity, IPeerNetwork> OpenNetwork)
{
    /// <summary>The clock shared by all brokers; null gives the broker its own.</summary>
    internal BrokerTime? Time { get; init; }

    /// <summary>Applies the cluster's defaults to the broker's options.</summary>
    internal Action<BrokerOptions>? ApplyDefaults { get; init; }

    /// <summary>Replaces the in-memory disk. A crash then simulates only a process kill.</summary>
    internal IDisk? Disk { get; init; }
}
