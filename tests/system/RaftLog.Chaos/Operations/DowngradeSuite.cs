using System.Collections.Concurrent;
using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Releases;
using RaftLog.Client;

namespace RaftLog.Chaos.Operations;

/// <summary>
/// Under load, a cluster of the previous release is upgraded with the format level held, uses that level's
/// features, and is downgraded. It is then upgraded again. If this release has a higher format level, the features of
/// that level are rejected until the suite raises the level.
/// </summary>
/// <param name="broker">This release's broker.</param>
/// <param name="previous">The previous release's broker.</param>
/// <param name="cli">This release's CLI.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class DowngradeSuite(IReadOnlyList<string> broker, string previous, string cli, Verdict verdict)
{
    private const int Brokers = 3;
    private const string IsHeld = "raftlog cluster health | tee /dev/stderr | grep 'format level is held'";
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);

    internal async Task RunAsync()
    {
        using var source = new ReleaseCluster(previous, FormatLevel.Mirrors, 1);
        await source.Processes.StartAllAsync();
        using var cluster = new ChaosCluster(
            broker,
            Brokers,
            "tiering.uploadInterval=1s",
            "groups.offsets.topic.num.partitions=3",
            "logging.level=info"
        );
        var (bucket, secret) = (Path.Combine(cluster.Work, "bucket"), Path.Combine(cluster.Work, "secret"));
        await File.WriteAllTextAsync(secret, "the secret of both releases");
        var registries = FreePorts.Take(Brokers);
        cluster.OwnSettings = index =>
            [
                $"tiering.url=file://{bucket}",
                $"cluster.secretFile={secret}",
                $"schemaRegistry.port={registries[index]}",
                "mirrorSources.0.name=primary",
                $"mirrorSources.0.bootstrapServers={source.Processes.Bootstrap}",
            ];

        // The working directory's broker.yaml has keys that the previous release does not know.
        string[] old = [previous, "--config", Path.Combine(cluster.Work, "empty.yaml")];
        await File.WriteAllTextAsync(old[^1], "");
        for (var index = 0; index < Brokers; index++)
            cluster.SetCommand(index, old);
        await cluster.StartAllAsync();
        var shell = new CliShell(cli, cluster, verdict);
        var registry = $"--schema-registry-url http://127.0.0.1:{registries[0]}";
        await shell.CheckAsync(
            "the topics are created",
            "raftlog topic create t -p 6 -r 2; raftlog topic create jobs -p 1 -r 3"
        );
        using var load = new ClusterLoad(cluster.Bootstrap, "t", partitions: 6, producers: 2, recordsPerSecond: 1000);
        string[] held = [.. broker, "--set", "cluster.holdFormatLevel=true"];

        var heldLevel = (await FormatLevel.DescribeAsync(cluster.Bootstrap)).Level;
        var features = GatedFeature.All(cluster.Work, registry, cli, source.Processes.Bootstrap);

        await ReplaceAllAsync("the upgrade", held);
        var highestLevel = (await FormatLevel.DescribeAsync(cluster.Bootstrap)).LevelMax;
        await CheckLevelIsHeldAsync("after the upgrade");
        await shell.CheckAsync(
            "queues, schemas and backups work at the held level",
            $$"""
            cd {{cluster.Work}}
            raftlog queue create workers jobs --attempts 3
            seq 4 | raftlog produce jobs
            echo 'syntax = "proto3"; message B {} message A { int32 id = 1; }' >order.proto
            raftlog schema register orders-value order.proto {{registry}}
            raftlog cluster backup
            """
        );
        foreach (var feature in features)
            await (
                feature.Level <= heldLevel
                    ? feature.CheckStartsAsync(shell)
                    : feature.CheckIsRejectedAsync(shell, verdict)
            );
        await WorkAsync(cluster, shell, "1 2 3 4");

        await File.WriteAllTextAsync(secret, "the secret that the previous release starts with");
        verdict.Check(
            "the secret is rotated, and its overlap spans the downgrade",
            Polling.Until(
                () =>
                    Enumerable
                        .Range(0, Brokers)
                        .All(index =>
                            File.ReadAllText(cluster.LogOf(index)).Contains("Secret reloaded", StringComparison.Ordinal)
                        ),
                StepMax
            ),
            "all brokers log the reload"
        );
        await ReplaceAllAsync("the downgrade", old);
        await shell.CheckAsync(
            "the previous release reads and changes all of it",
            $"""
            for topic in jobs dlq.workers t; do raftlog topic config set $topic retention.ms=999999999 --yes; done
            raftlog queue describe workers
            seq 5 8 | raftlog produce jobs
            raftlog schema get orders-value {registry} | grep 'int32 id'
            curl -fsS -H 'Content-Type: application/json' -d '{"{}"}' {cluster.AdminOf(0)}api/v1/backups; echo
            """
        );
        foreach (var feature in features.Where(feature => feature.Level <= heldLevel))
            await feature.CheckWorksAsync(shell, "in the previous release");
        await WorkAsync(cluster, shell, "5 6 7 8");

        await ReplaceAllAsync("the second upgrade", held);
        await CheckLevelIsHeldAsync("after the second upgrade");
        if (highestLevel > heldLevel)
        {
            await shell.CheckAsync(
                "one command raises the level",
                "raftlog cluster features upgrade raftlog.format.level --yes"
            );
        }

        foreach (var feature in features.Where(feature => feature.Level > heldLevel))
            await feature.CheckStartsAsync(shell);
        foreach (var feature in features)
            await feature.CheckWorksAsync(shell, $"at level {highestLevel}");
        await shell.CheckEventuallyAsync($"a backup works at level {highestLevel}", "raftlog cluster backup");
        await load.FinishAsync(verdict);
        if (verdict.HasFailed)
            cluster.KeepWork();

        async Task CheckLevelIsHeldAsync(string step)
        {
            if (highestLevel > heldLevel)
                await shell.CheckEventuallyAsync($"the health report shows the held level {step}", IsHeld);
            var level = (await FormatLevel.DescribeAsync(cluster.Bootstrap)).Level;
            verdict.Check($"the format level is {heldLevel} {step}", level == heldLevel, $"{level}");
        }

        // One broker is killed, so that the other release recovers its write-ahead log.
        async Task ReplaceAllAsync(string step, string[] command)
        {
            for (var index = 0; index < Brokers; index++)
            {
                await shell.CheckAsync(
                    $"{step}: broker {index + 1} is safe to stop",
                    $"raftlog cluster restart-check {index + 1} --wait"
                );
                if (index == 1)
                    cluster.Kill(index);
                else
                    await cluster.StopAsync(index);
                cluster.SetCommand(index, command);
                await cluster.StartAsync(index);
                verdict.Check(
                    $"{step}: writes continue after broker {index + 1}",
                    load.AcceptsWrites(StepMax),
                    $"{load.Acknowledged} acknowledged"
                );
            }
        }
    }

    /// <summary>Works off the queue. The first job fails in every attempt, and so gets a dead letter.</summary>
    private async Task WorkAsync(ChaosCluster cluster, CliShell shell, string expected)
    {
        await using var client = new RaftLogClient(cluster.Bootstrap);
        await using var consumer = client.CreateShareConsumer<string?, string>(
            new() { GroupId = "workers", Topics = ["jobs"] }
        );
        using var stop = new CancellationTokenSource();
        ConcurrentBag<string> jobs = [];
        var poison = expected[..1];
        var working = consumer.RunAsync(
            (delivery, _) =>
            {
                jobs.Add(delivery.Record.Value ?? "");
                return delivery.Record.Value == poison ? throw new InvalidDataException("The job is poison.") : default;
            },
            stop.Token
        );
        await shell.CheckEventuallyAsync(
            $"job {poison} gets a dead letter",
            $"raftlog consume dlq.workers --until end | grep -x {poison}"
        );
        Polling.Until(() => jobs.Distinct().Count() >= 4, StepMax);
        await stop.CancelAsync();
        await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var seen = string.Join(' ', jobs.Distinct().Order());
        verdict.Check("the queue delivers exactly its unfinished jobs", seen == expected, seen);
    }
}
