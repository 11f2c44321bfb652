using RaftLog.Configs;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.Launcher;

namespace RaftLog.Cli.Brokers;

/// <summary>
/// The broker configuration for <c>raftlog dev</c>. It ignores broker.yaml and environment variables, so the command
/// behaves the same in every folder.
/// </summary>
/// <param name="Nodes">The number of brokers.</param>
/// <param name="Ports">The Kafka listener ports.</param>
/// <param name="AdminPorts">The admin ports, which serve the console.</param>
/// <param name="Folder">The data folder, or null to keep data in memory.</param>
internal sealed record DevOptions(int Nodes, DevPorts Ports, DevPorts AdminPorts, DevFolder? Folder)
{
    private const int ReplicasMax = 3;

    /// <summary>
    /// Sections that --set cannot override, because they define the brokers' identity and network exposure.
    /// </summary>
    private static readonly string[] FixedSections = ["node", "cluster", "listeners", "admin"];

    /// <summary>The schema registry's ports; null for no registry.</summary>
    internal DevPorts? RegistryPorts { get; init; }

    /// <param name="run">Used to report errors.</param>
    /// <param name="settings">The user's <c>key=value</c> overrides.</param>
    /// <exception cref="CliException">An override is invalid.</exception>
    internal List<BrokerOptions> Read(Invocation run, string[] settings)
    {
        if (
            settings
                .Select(static setting => setting.Split('.', '=')[0].Trim())
                .Intersect(FixedSections, StringComparer.OrdinalIgnoreCase)
                .FirstOrDefault() is
            { } section
        )
            throw run.UsageError(
                $"--set cannot override the {section} section of a development broker. For a fully configurable broker, use: raftlog broker run"
            );
        var brokers = Enumerable
            .Range(1, Nodes)
            .Select(node => ConfigSources.EnsureValid(run, Parse(node, settings)))
            .ToList();
        run.Terminal.WriteLines(StartupWarnings.Of(brokers[0]).Select(static warning => $"Warning: {warning}"));
        return brokers.ConvertAll(static broker => broker.Options);
    }

    internal BrokerConfiguration Parse(int node, string[] settings) =>
        BrokerConfiguration.Parse("", "", [], [.. SettingsOf(node), .. settings], new KafkaConfigRules());

    private IEnumerable<string> SettingsOf(int node)
    {
        var replicas = Math.Min(Nodes, ReplicasMax);
        yield return $"node.id={node}";
        yield return $"node.dataDir={Folder?.DirectoryOf(node) ?? NodeOptions.InMemoryDataDir}";
        yield return "cluster.name=dev";
        yield return $"listeners.0.port={Ports.PortOf(node)}";
        yield return $"admin.port={AdminPorts.PortOf(node)}";
        if (RegistryPorts is not null)
            yield return $"schemaRegistry.port={RegistryPorts.PortOf(node)}";
        yield return "logging.level=warn";
        yield return $"topicDefaults.{BrokerConfigs.DefaultReplicationFactor}={replicas}";
        yield return $"groups.{BrokerConfigs.OffsetsTopicReplicationFactor}={replicas}";
        yield return $"groups.{BrokerConfigs.GroupInitialRebalanceDelayMs}=0";
        yield return $"transactions.{BrokerConfigs.TransactionStateLogReplicationFactor}={replicas}";

        // These addresses are placeholders: the brokers communicate in-process.
        if (Nodes > 1)
            yield return "cluster.seeds="
                + string.Join(',', Enumerable.Range(1, Nodes).Select(static id => $"{id}@127.0.0.1:{id}"));
    }
}
