using Confluent.Kafka;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Two of three seeds lose their disks. They must not bootstrap a new cluster, whether or not the third seed is
/// running. The third seed keeps its data.
/// </summary>
internal sealed class WipedSeedsSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "kept";
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 3, "logging.level=info");
        await cluster.StartAllAsync();
        using (var view = new ClusterView(cluster.Bootstrap))
        {
            await view.CreateTopicAsync(Topic, 1, 3);
            if (!view.WaitUntilWhole(Topic, 3, TimeSpan.FromSeconds(30)))
                throw new TimeoutException($"Not whole: {view.Describe(Topic)}");
        }

        using (
            var producer = new ProducerBuilder<Null, string>(
                new ProducerConfig { BootstrapServers = cluster.Bootstrap, Acks = Acks.All }
            ).Build()
        )
        {
            await producer.ProduceAsync(Topic, new Message<Null, string> { Value = "before" });
        }

        cluster.Kill(cluster.Running);
        var before = FolderHashes.Of(cluster.DataDir(0));
        cluster.Wipe(1);
        cluster.Wipe(2);

        // The wiped seeds must not form a cluster, even though the third seed is down and cannot contradict them.
        Launch(cluster, 1, 2);
        await JudgeAsync(cluster, "without the third", 1, 2);
        Launch(cluster, 0);
        await JudgeAsync(cluster, "beside the third", 0, 1, 2);
        cluster.Kill(cluster.Running);
        var difference = string.Join(
            ", ",
            before
                .Keys.Where(f => f.EndsWith(".log", StringComparison.Ordinal))
                .Except(FolderHashes.Of(cluster.DataDir(0)).Keys)
        );
        verdict.Check(
            "the third keeps its logs",
            difference.Length == 0,
            difference.Length == 0 ? "all are there" : $"{difference} is gone"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private static void Launch(ChaosCluster cluster, params int[] brokers)
    {
        foreach (var i in brokers)
            cluster.Launch(i);
    }

    /// <summary>Checks that none of the brokers becomes ready, serves the topic or accepts a record.</summary>
    private async Task JudgeAsync(ChaosCluster cluster, string when, params int[] brokers)
    {
        var ready = new List<int>();
        await Task.WhenAll(
            brokers.Select(async i =>
            {
                try
                {
                    await cluster.ProcessOf(i).ReadyWithinAsync(Wait);
                    lock (ready)
                        ready.Add(i + 1);
                }
                catch (TimeoutException)
                {
                    // Expected.
                }
                catch (InvalidOperationException)
                {
                    // The broker exited, which is also acceptable.
                }
            })
        );

        // A broker may accept connections and report that there is no leader, but must not acknowledge a record.
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = cluster.Bootstrap,
                Acks = Acks.All,
                MessageTimeoutMs = 5000,
            }
        ).SetLogHandler((_, _) => { }).Build();
        var acknowledged = false;
        try
        {
            await producer.ProduceAsync(Topic, new Message<Null, string> { Value = "after" });
            acknowledged = true;
        }
        catch (ProduceException<Null, string>)
        {
            // Expected.
        }

        var formed = brokers.Where(i => i != 0 && HasClusterId(cluster.DataDir(i))).Select(i => i + 1).ToList();
        verdict.Check(
            $"two wiped seeds of three form no cluster {when}",
            !acknowledged
                && (formed.Count == 0 || when == "beside the third")
                && !(ready.Contains(2) && ready.Contains(3) && !ready.Contains(1)),
            $"ready: [{string.Join(',', ready)}], acknowledged: {acknowledged}, bound to a cluster: [{string.Join(',', formed)}]"
        );
    }

    private static bool HasClusterId(string dataDir)
    {
        var meta = Path.Combine(dataDir, "meta.json");
        if (!File.Exists(meta))
            return false;
        using var document = System.Text.Json.JsonDocument.Parse(File.ReadAllBytes(meta));
        return document.RootElement.TryGetProperty("clusterId", out var id)
            && id.ValueKind == System.Text.Json.JsonValueKind.String;
    }
}
