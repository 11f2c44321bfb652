using RaftLog.Server.Cluster.Network;

namespace RaftLog.Testing;

/// <summary>The extra settings of a broker that belongs to a <see cref="TestCluster"/>.</summary>
/// <param name="NodeId">The broker id, starting at 1.</param>
/// <param name="Nodes">The number of brokers in the cluster.</param>
/// <param name="Network">The inter-broker network.</param>
/// <param name="Time">The clock shared by all brokers.</param>
internal sealed record ClusterNodeSettings(int NodeId, int Nodes, MemoryPeers Network, BrokerTime Time);
