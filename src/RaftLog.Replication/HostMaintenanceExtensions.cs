using RaftLog.Primitives;

namespace RaftLog.Replication;

/// <summary>Applies maintenance mode (ADR 0032) to a host's replicas.</summary>
public static class HostMaintenanceExtensions
{
    /// <summary>Sets the broker that leads only as a last resort, or none. Call from one thread at a time.</summary>
    public static void SetBrokerInMaintenance(this ReplicationHost host, NodeId broker)
    {
        if (host.Services.BrokerInMaintenance == broker)
            return;
        host.Services.BrokerInMaintenance = broker;
        host.ReconsiderLeading();
    }
}
