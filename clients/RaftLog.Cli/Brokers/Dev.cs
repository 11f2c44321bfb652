using RaftLog.Admin;
using RaftLog.Server;
using RaftLog.Server.Observability;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog dev</c></summary>
internal sealed class Dev : Verb
{
    private const int DefaultPort = 9092;
    private const int DefaultAdminPort = 9644;
    private const int DefaultRegistryPort = 8081;
    private const int NodesMax = 9;
    private const int PortMax = ushort.MaxValue - NodesMax;

    private readonly Option<int?> _nodes = Values.Number(
        "--nodes",
        "The number of brokers. Default: 1, or the number that the data directory was created for.",
        1,
        NodesMax
    );
    private readonly Option<int?> _port = Values.Number(
        "--port",
        $"The first broker's Kafka port; additional brokers use consecutive ports. 0 picks free ports. Default: {DefaultPort}.",
        0,
        PortMax
    );
    private readonly Option<int?> _adminPort = Values.Number(
        "--admin-port",
        $"The first broker's port for the console and metrics; additional brokers use consecutive ports. 0 picks free ports. Default: {DefaultAdminPort}.",
        0,
        PortMax
    );
    private readonly Option<int?> _registryPort = Values.Number(
        "--schema-registry-port",
        $"The first broker's schema registry port; additional brokers use consecutive ports. 0 picks free ports. Default: {DefaultRegistryPort} if it is free.",
        0,
        PortMax
    );
    private readonly Option<string?> _dataDir = Values.Text(
        "--data-dir",
        "FOLDER",
        "The data directory. Default: ./.raftlog."
    );
    private readonly Option<bool> _ephemeral = new("--ephemeral")
    {
        Description = "Keep all data in memory and discard it on exit.",
    };
    private readonly Option<string[]> _settings = ConfigSources.SetOption();

    public Dev()
        : base(
            "dev",
            "Run a development broker or cluster until Ctrl-C.\nListens on localhost only. Topics are created automatically on the first write.",
            "raftlog dev",
            "raftlog dev --nodes 3 --ephemeral --set topicDefaults.num.partitions=6"
        )
    {
        Add(_nodes);
        Add(_port);
        Add(_adminPort);
        Add(_registryPort);
        Add(_dataDir);
        Add(_ephemeral);
        Add(_settings);
    }

    internal override async Task RunAsync(Invocation run)
    {
        if (run.Get(_ephemeral) && run.Has(_dataDir))
            throw run.UsageError("--ephemeral and --data-dir cannot be used together.");
        var folder = run.Get(_ephemeral)
            ? null
            : new DevFolder(run.CliEnvironment.FullPath(run.Get(_dataDir) ?? ".raftlog"));
        var nodes = folder?.ResolveNodeCount(run.Get(_nodes)) ?? run.Get(_nodes) ?? 1;
        var ports = new DevPorts(_port.Name, "Kafka clients", run.Get(_port) ?? DefaultPort, nodes);
        var adminPorts = new DevPorts(_adminPort.Name, "the console", run.Get(_adminPort) ?? DefaultAdminPort, nodes);
        if (ports.Overlaps(adminPorts))
            throw run.UsageError(
                $"--port {ports.First} and --admin-port {adminPorts.First} must be at least {nodes} apart, because each broker uses one port from each range."
            );
        var registryPorts = RegistryPorts(run, ports, adminPorts);
        var options = new DevOptions(nodes, ports, adminPorts, folder) { RegistryPorts = registryPorts }.Read(
            run,
            run.Get(_settings)
        );
        var summary = $"{DisplayFormat.Count(nodes, "broker")}, data in {folder?.Location ?? "memory"}";
        if (run.IsDryRun)
        {
            run.Output.ItemWithMessage(
                "DevCluster",
                new Row
                {
                    { "brokers", nodes },
                    { "dataDir", folder?.Location },
                    { "status", "planned" },
                },
                $"Would run {summary}."
            );
            return;
        }

        DevPorts.RequireFree(ports, adminPorts, registryPorts);
        folder?.Create(nodes);
        await using var cluster = await DevCluster.StartAsync(options, run.Terminal, run.Token);
        PrintReadyMessage(run, cluster.Brokers, summary, folder);
        try
        {
            await cluster.WaitForFailureAsync(run.Token);
        }
        catch (OperationCanceledException) when (run.IsInterrupted)
        {
            run.Terminal.WriteInfo("Stopping.");
        }
    }

    /// <summary>Falls back to free ports, so that a taken default port does not stop the broker.</summary>
    private DevPorts RegistryPorts(Invocation run, DevPorts kafka, DevPorts admin)
    {
        var ports = new DevPorts(
            _registryPort.Name,
            "the schema registry",
            run.Get(_registryPort) ?? (kafka.First == 0 ? 0 : DefaultRegistryPort),
            kafka.Nodes
        );
        return
            run.Has(_registryPort)
            || !(ports.Overlaps(kafka) || ports.Overlaps(admin) || ports.FindProblem() is not null)
            ? ports
            : ports with
            {
                First = 0,
            };
    }

    private static void PrintReadyMessage(
        Invocation run,
        IReadOnlyList<BrokerServer> brokers,
        string summary,
        DevFolder? folder
    )
    {
        var servers = string.Join(',', brokers.Select(static broker => ReadyLine.Reachable(broker.KafkaEndpoints[0])));
        var console = ReadyLine.AdminUrl(brokers[0].AdminEndpoint);
        var first = ReadyLine.Reachable(brokers[0].KafkaEndpoints[0]);
        var raftlog = IsDefaultTarget(run, first) ? "raftlog" : $"raftlog -b {first}";
        var row = new Row
        {
            { "brokers", brokers.Count },
            { "dataDir", folder?.Location },
            { "status", "done" },
            { "bootstrapServers", servers },
            { "consoleUrl", console },
            { "schemaRegistryUrl", brokers[0].SchemaRegistryUrl },
        };
        run.Output.ItemWithMessage(
            "DevCluster",
            row,
            run.Terminal.IsQuiet
                ? [servers]
                :
                [
                    $"RaftLog {ProductVersion.Version} is ready: {summary}",
                    "",
                    $"  Kafka    {servers}",
                    $"  Console  {console}",
                    $"  Schemas  {brokers[0].SchemaRegistryUrl ?? "disabled"}",
                    "",
                    "Try it in another terminal:",
                    "",
                    $"  echo hello | {raftlog} produce greetings",
                    $"  {raftlog} consume greetings",
                    "",
                ]
        );
        run.Terminal.WriteInfo("Press Ctrl-C to stop.");
    }

    /// <summary>
    /// True if the default connection settings point to this broker. The printed examples must not write to another
    /// cluster from the user's profile.
    /// </summary>
    private static bool IsDefaultTarget(Invocation run, string broker)
    {
        try
        {
            return ConnectionSettings.Resolve(run) is { All.Count: 0 } settings && settings.BootstrapServers == broker;
        }
        catch (CliException)
        {
            return false;
        }
    }
}
