using System.Globalization;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>One or three RaftLog brokers with default settings.</summary>
internal sealed class RaftLogCluster : ServerCluster
{
    private const string SyncsTotal = "raftlog_storage_fsyncs_total";
    private static readonly HttpClient Http = new();

    private RaftLogCluster(SystemSpec spec, string directory, IEnumerable<int> ports)
        : base(spec, directory, ports) { }

    internal static async Task<RaftLogCluster> StartAsync(
        string executable,
        int brokers,
        string workDirectory,
        bool isTls = false
    )
    {
        var ports = FreePorts.Take(2 * brokers);
        var (kafka, peers) = (ports.Take(brokers).ToList(), ports.Skip(brokers).ToList());
        var cluster = new RaftLogCluster(
            new SystemSpec(SystemKind.RaftLog, brokers, isTls),
            NewFolder(workDirectory, "raftlog"),
            kafka
        );
        await cluster.BeginAsync(() => cluster.StartAsync(executable, kafka, peers));
        return cluster;
    }

    public override async Task<BrokerCounters?> ReadCountersAsync()
    {
        var series = new List<string>();
        foreach (var broker in Processes)
        {
            var metrics = new Uri(new Uri(BrokerProcess.ReadyField(broker, "admin")), "/metrics");
            series.AddRange((await Http.GetStringAsync(metrics)).Split('\n'));
        }

        return new BrokerCounters(
            Total(SyncsTotal),
            Total("dotnet_collection_count_total{generation=\"2\"}"),
            Total("dotnet_gc_heap_total_allocated_bytes_total")
        );

        long Total(string name) => RaftLogCluster.Total(series, name);
    }

    private static long Total(IEnumerable<string> series, string name) =>
        (long)
            series
                .Where(s => s.StartsWith(name + " ", StringComparison.Ordinal))
                .Sum(s => double.Parse(s.AsSpan(name.Length), CultureInfo.InvariantCulture));

    private Task StartAsync(string executable, List<int> kafka, List<int> peers)
    {
        var brokers = kafka.Count;
        var seeds = string.Join(',', peers.Select(static (p, i) => $"{i + 1}@127.0.0.1:{p}"));

        // Otherwise the brokers read the working directory's broker.yaml, whose keys an earlier release may reject.
        var config = Path.Combine(Folder, "broker.yaml");
        File.WriteAllText(config, "");
        for (var i = 0; i < brokers; i++)
        {
            List<string> settings =
            [
                $"node.id={i + 1}",
                $"node.dataDir={Folder}/{i + 1}",
                $"listeners.0.port={kafka[i]}",
                "admin.port=0",
                "logging.level=warn",
            ];
            if (brokers > 1)
                settings.AddRange([
                    $"cluster.seeds={seeds}",
                    $"topicDefaults.default.replication.factor={brokers}",
                    "topicDefaults.min.insync.replicas=2",
                ]);
            if (Certificate is { } certificate)
                settings.AddRange([
                    "listeners.0.security=tls",
                    $"listeners.0.tls.certificate={certificate}",
                    $"listeners.0.tls.key={certificate}",
                ]);
            Processes.Add(new BrokerProcess([executable, "--config", config], settings));
        }

        return Task.CompletedTask;
    }
}
