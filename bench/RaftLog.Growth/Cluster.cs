namespace RaftLog.Growth;

/// <summary>Broker processes with three replicas per partition, in a folder that is deleted on disposal.</summary>
internal sealed class Cluster(string executable, string cli, int count, string[] settings) : IAsyncDisposable
{
    /// <summary>Stands for the cluster's folder in a setting.</summary>
    internal const string FolderPlaceholder = "{folder}";

    /// <summary>Stands for a free port of each broker in a setting.</summary>
    internal const string PortPlaceholder = "{port}";

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(10);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-growth-");
    private readonly List<int> _ports = [.. FreePorts.Take(3 * count)];
    private readonly List<ServerProcess> _brokers = [];
    private RaftLogClient? _client;
    private Producer<string, string>? _producer;

    internal static HttpClient Http { get; } = new() { Timeout = CommandTimeout };

    internal RaftLogClient Client => _client ??= new(Bootstrap);

    internal IRaftLogAdminClient Admin => Client.Admin;

    internal Producer<string, string> Producer => _producer ??= Client.CreateProducer<string, string>();

    internal IReadOnlyList<int> ProcessIds => _brokers.ConvertAll(static broker => broker.Id);

    internal IEnumerable<Uri> AdminUrls =>
        _brokers.Select(static broker => new Uri(BrokerProcess.ReadyField(broker, "admin")));

    internal Uri RegistryUrl => new($"http://127.0.0.1:{_ports[2 * count]}");

    private string Bootstrap => $"127.0.0.1:{_ports[0]}";

    /// <summary>Starts the brokers, with their data if they have run before.</summary>
    internal async Task StartAsync()
    {
        // Otherwise the brokers read the working directory's broker.yaml.
        var config = Path.Combine(_folder.FullName, "broker.yaml");
        await File.WriteAllTextAsync(config, "");
        _brokers.AddRange(
            Enumerable.Range(1, count).Select(id => new BrokerProcess([executable, "--config", config], SettingsOf(id)))
        );
        await Task.WhenAll(_brokers.Select(static broker => broker.WaitUntilReadyAsync()));
        _ = Producer; // created here, because the steps of a subject run concurrently
    }

    /// <summary>Stops all brokers in an orderly way.</summary>
    internal async Task StopAsync()
    {
        await DisconnectAsync();
        _brokers.ForEach(static broker => broker.Terminate());
        await ForgetAsync([.. _brokers]);
    }

    internal Task KillLastAsync()
    {
        _brokers[^1].Kill();
        return ForgetAsync([_brokers[^1]]);
    }

    /// <summary>Runs a command of the CLI, whose arguments have no spaces.</summary>
    internal async Task RunAsync(string command)
    {
        string[] connection = ["-b", Bootstrap, "--admin-url", $"{AdminUrls.First()}"];
        (
            await new ProcessCommand([cli, .. connection, .. command.Split(' ')]).RunAsync(CommandTimeout)
        ).EnsureSuccess();
    }

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        _brokers.ForEach(static broker => broker.Kill());
        await ForgetAsync([.. _brokers]);
        _folder.Delete(recursive: true);
    }

    private async Task DisconnectAsync()
    {
        if (_producer is not null)
            await _producer.DisposeAsync();
        if (_client is not null)
            await _client.DisposeAsync();
        (_client, _producer) = (null, null);
    }

    private async Task ForgetAsync(ServerProcess[] exiting)
    {
        foreach (var broker in exiting)
        {
            await broker.WaitForExitAsync();
            _brokers.Remove(broker);
            broker.Dispose();
        }
    }

    private string[] SettingsOf(int id) =>
        [
            $"node.id={id}",
            $"node.dataDir={_folder.FullName}/{id}",
            $"listeners.0.port={_ports[id - 1]}",
            $"cluster.listener.port={_ports[count + id - 1]}",
            $"cluster.seeds={string.Join(',', Enumerable.Range(1, 3).Select(seed => $"{seed}@127.0.0.1:{_ports[count + seed - 1]}"))}",
            "admin.port=0",
            "logging.level=warn",
            "topicDefaults.default.replication.factor=3",
            .. settings.Select(setting =>
                setting
                    .Replace(FolderPlaceholder, _folder.FullName, StringComparison.Ordinal)
                    .Replace(PortPlaceholder, $"{_ports[(2 * count) + id - 1]}", StringComparison.Ordinal)
            ),
        ];
}
