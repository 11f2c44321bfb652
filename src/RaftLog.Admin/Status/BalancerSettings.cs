using System.Globalization;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Admin.Status;

/// <summary>The balancer's effective configs: the cluster-wide values, or else those in broker.yaml.</summary>
internal sealed record BalancerSettings(bool IsEnabled, TimeSpan DownTimeout, int ReassignmentsMax)
{
    internal static BalancerSettings Of(ConfigLookup configs, MetadataImage image)
    {
        return new(
            bool.Parse(Value(OperationsConfigs.BalancerEnable)),
            TimeSpan.FromMilliseconds(
                long.Parse(Value(OperationsConfigs.BalancerDownTimeoutMs), CultureInfo.InvariantCulture)
            ),
            int.Parse(Value(OperationsConfigs.BalancerMaxReassignments), CultureInfo.InvariantCulture)
        );

        // Neither is null: these configs are registered, and have defaults.
        string Value(string name) => configs.BrokerConfig(image, BrokerConfigs.Registry.Find(name)!).Value!;
    }
}
