using System.Globalization;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Cluster.Balancing;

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

    /// <summary>Returns the options that differ from their defaults, as static broker configs.</summary>
    internal static IEnumerable<KeyValuePair<string, string>> StaticConfigsOf(BalancerOptions options) =>
        new Dictionary<string, string>
        {
            [OperationsConfigs.BalancerEnable] = options.Enabled ? "true" : "false",
            [OperationsConfigs.BalancerDownTimeoutMs] = ((long)options.BrokerDownTimeout.TotalMilliseconds).ToString(
                CultureInfo.InvariantCulture
            ),
            [OperationsConfigs.BalancerMaxReassignments] = options.ReassignmentsMax.ToString(
                CultureInfo.InvariantCulture
            ),
        }.Where(static config => config.Value != BrokerConfigs.Registry.Find(config.Key)?.Default);
}
