using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Limits;

/// <summary>
/// A broker with a hard limit of 1,024 open files, far more partitions than that, and 2,000 idle connections on each
/// port.
/// </summary>
internal sealed class OpenFilesSuite(IReadOnlyList<string> broker, int partitions, Verdict verdict)
{
    private const string Topic = "wide";
    private const int IdleConnections = 2000;
    private const int BatchesPerConnection = 500;

    private readonly List<(int Partition, long Offset, byte[] Batch)> _acknowledged = [];

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(
            ["prlimit", "--nofile=256:1024", .. broker],
            brokers: 1,
            "logging.level=warn"
        );
        await cluster.StartAllAsync();
        var limit = File.ReadLines($"/proc/{cluster.ProcessOf(0).Id}/limits")
            .Single(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        verdict.Check(
            "the broker raises its soft limit to the hard limit",
            limit.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [.., "1024", "1024", _],
            limit
        );
        using (var view = new ClusterView(cluster.Bootstrap, requestMsMax: 120_000))
            await view.CreateTopicAsync(Topic, partitions, replicas: 1);
        await CheckAsync(cluster, "in a new topic");
        cluster.Kill(0);
        await cluster.StartAllAsync();
        await CheckAsync(cluster, "after kill -9");

        var complaint = File.ReadLines(cluster.LogOf(0))
            .FirstOrDefault(line => line.Contains("Too many open files", StringComparison.OrdinalIgnoreCase));
        verdict.Check(
            "the broker never runs out of descriptors",
            complaint is null,
            complaint ?? "no EMFILE in its log"
        );
    }

    private async Task CheckAsync(ChaosCluster cluster, string when)
    {
        using var idle = new IdleSockets();
        for (var i = 0; i < IdleConnections; i++)
            idle.Add(cluster.Bootstrap);
        for (var i = 0; i < IdleConnections; i++)
            idle.Add(cluster.AdminOf(0).Authority);
        using var http = new HttpClient();
        using var health = await http.GetAsync(new Uri(cluster.AdminOf(0), "healthz"));
        verdict.Check(
            $"/healthz responds beside {IdleConnections} idle connections, {when}",
            health.IsSuccessStatusCode,
            $"{health.StatusCode}"
        );

        // A partition rejects records until it has elected its leader.
        var unwritten = Enumerable.Range(0, partitions).ToHashSet();
        await Polling.UntilAsync(() => WriteAsync(cluster.Bootstrap, unwritten), TimeSpan.FromMinutes(3));
        var found = 0;
        foreach (var chunk in _acknowledged.Chunk(BatchesPerConnection))
            found += await RawRecords.CountFoundAsync(cluster.Bootstrap, Topic, chunk);
        verdict.Check(
            $"{partitions} partitions accept writes and reads, {when}",
            unwritten.Count == 0 && found == _acknowledged.Count,
            $"{unwritten.Count} not written; {found} of {_acknowledged.Count} records read"
        );
    }

    private async Task<bool> WriteAsync(string address, HashSet<int> unwritten)
    {
        var batches = unwritten
            .Take(BatchesPerConnection)
            .Select(partition => (partition, RawRecords.Batch([(partition, [1])])))
            .ToList();
        foreach (
            var ((partition, batch), offset) in batches.Zip(await RawRecords.ProduceAsync(address, Topic, batches))
        )
        {
            if (offset >= 0 && unwritten.Remove(partition))
                _acknowledged.Add((partition, offset, batch));
        }

        return unwritten.Count == 0;
    }
}
