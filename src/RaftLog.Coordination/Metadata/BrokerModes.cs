using RaftLog.Configs;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>Reads the per-broker switches of <see cref="OperationsConfigs"/>.</summary>
public static class BrokerModes
{
    /// <summary>Returns the broker in maintenance mode, or <see cref="NodeId.None"/>. There is at most one.</summary>
    public static NodeId BrokerInMaintenance(this MetadataImage image)
    {
        foreach (var (id, configs) in image.BrokerConfigs)
        {
            if (IsTrue(configs.GetValueOrDefault(OperationsConfigs.MaintenanceMode)))
                return new(id);
        }

        return NodeId.None;
    }

    /// <summary>True if the balancer must place no replicas on the broker.</summary>
    public static bool IsExcludedFromBalancing(this MetadataImage image, NodeId broker) =>
        IsTrue(image.FindBrokerConfig(broker, OperationsConfigs.BalancerExclude));

    internal static bool IsTrue(string? value) => bool.TryParse(value, out var isTrue) && isTrue;
}
