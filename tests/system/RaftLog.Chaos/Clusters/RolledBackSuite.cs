namespace RaftLog.Chaos.Clusters;

/// <summary>
/// One of three brokers is restored from an old copy of its data directory, one was down while records were
/// acknowledged, and the only broker with all records is down. The first two must not elect a leader that lacks those
/// records.
/// </summary>
internal sealed class RolledBackSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "kept";
    private const string GenerationFile = "age.json";
    private const int Records = 100;

    internal async Task RunAsync()
    {
        await RunAsync("a backup", isSnapshot: false);
        await RunAsync("a snapshot", isSnapshot: true);
    }

    private async Task RunAsync(string from, bool isSnapshot)
    {
        using var cluster = new ChaosCluster(broker, 3, "logging.level=info");
        await cluster.StartAllAsync();
        using (var view = new ClusterView(cluster.Bootstrap))
        {
            await view.CreateTopicAsync(Topic, 1, 3);
            if (!view.WaitUntilWhole(Topic, 3, TimeSpan.FromSeconds(30)))
                throw new TimeoutException($"Not whole: {view.Describe(Topic)}");
        }

        var acknowledged = await NumberedRecords.ProduceAsync(cluster, Topic, 0, 10);
        cluster.Kill(1);
        var older = Path.Combine(cluster.Work, "older");
        Copy(cluster.DataDir(1), older, isSnapshot);
        await cluster.StartAsync(1);
        await NumberedRecords.ProduceAsync(cluster, Topic, 10, 1);
        cluster.Kill(2);
        acknowledged = 1 + acknowledged + await NumberedRecords.ProduceAsync(cluster, Topic, 11, Records);

        cluster.Kill(cluster.Running);
        cluster.Wipe(1);
        Copy(older, cluster.DataDir(1), isSnapshot);
        cluster.Launch(1);
        cluster.Launch(2);
        var strays = await NumberedRecords.ProduceAsync(cluster, Topic, 1_000_000, 1);
        verdict.Check(
            $"restored from {from}, a broker elects nobody beside one that was away",
            strays == 0,
            $"{strays} records were taken by a leader without the last {Records}"
        );

        cluster.Launch(0);
        await Task.WhenAll(cluster.Running.Select(i => cluster.ProcessOf(i).WaitUntilReadyAsync()));
        var found = NumberedRecords.Consume(cluster, Topic, acknowledged);
        verdict.Check(
            $"restored from {from}, the cluster has all that was acknowledged",
            found == acknowledged,
            $"{found} of {acknowledged} records are there"
        );
        var told = File.ReadLines(cluster.LogOf(1))
            .Count(l => l.Contains("was copied, moved or rolled back", StringComparison.Ordinal));
        verdict.Check($"restored from {from}, the broker says so once", told == 1, $"{told} lines");
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    /// <summary>
    /// Copies a data directory. A file system snapshot preserves file identity. The broker checks only the generation
    /// file's identity, so hard-linking that file simulates a snapshot.
    /// </summary>
    private static void Copy(string from, string to, bool isSnapshot)
    {
        Directory.CreateDirectory(to);
        foreach (var folder in Directory.GetDirectories(from, "*", SearchOption.AllDirectories))
            Directory.CreateDirectory(Path.Combine(to, Path.GetRelativePath(from, folder)));
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            if (isSnapshot && Path.GetFileName(file) == GenerationFile)
                new ProcessCommand("ln", file, target).Run().EnsureSuccess();
            else
                File.Copy(file, target);
        }
    }
}
