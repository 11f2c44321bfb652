using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Operations;

namespace RaftLog.Chaos.Racks;

/// <summary>
/// Under load and with the balancer on, three brokers in three racks grow to six, one is drained, and one rack has a
/// long outage, in a random order. After each step, the loss of any rack must stop no partition and leave a controller.
/// </summary>
internal sealed class RackLossSuite(IReadOnlyList<string> broker, string cli, int seed, Verdict verdict)
{
    private const int Racks = 3;
    private const int Partitions = 12;

    /// <summary>Far less than the timeout of the balancer, whose repairs could otherwise hide an outage.</summary>
    private static readonly TimeSpan FailoverMax = TimeSpan.FromSeconds(30);

    private readonly Random _random = new(seed);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(
            broker,
            2 * Racks,
            "cluster.balancer.enabled=true",
            "cluster.preferredLeaderDelay=2s",
            "groups.offsets.topic.num.partitions=3",
            "logging.level=info"
        )
        {
            Seeds = Racks,
            BypassesMesh = true,
            OwnSettings = static index => [$"node.rack=rack-{index % Racks}"],
        };
        await cluster.StartAllAsync();
        var shell = new CliShell(cli, cluster, verdict);
        await shell.CheckAsync(
            "the topics are created",
            $"raftlog topic create pairs -p {Partitions} -r 2; raftlog topic create triples -p {Partitions} -r 3"
        );
        using var pairs = new ClusterLoad(cluster.Bootstrap, "pairs", Partitions, producers: 1, recordsPerSecond: 400);
        using var triples = new ClusterLoad(
            cluster.Bootstrap,
            "triples",
            Partitions,
            producers: 1,
            recordsPerSecond: 400
        );

        var steps = Enumerable
            .Range(0, Racks)
            .Select(rack => (Func<Task<string>>)(() => GrowAsync(cluster, rack)))
            .ToList();
        steps.Insert(_random.Next(2, steps.Count + 1), () => LongOutageAsync(cluster, shell));
        steps.Insert(_random.Next(steps.Count - 1, steps.Count + 1), () => DrainAsync(cluster, shell));
        foreach (var step in steps.TakeWhile(_ => !verdict.HasFailed))
        {
            var name = await step();
            foreach (var rack in Enumerable.Range(0, Racks))
            {
                await SettleAsync(shell, name);
                var lost = InRack(cluster, rack);
                cluster.Kill(lost);
                verdict.Check(
                    $"{name}: every partition accepts writes without rack {rack}",
                    pairs.AcceptsWrites(FailoverMax) && triples.AcceptsWrites(FailoverMax),
                    $"seed {seed}"
                );
                await shell.CheckAsync(
                    $"{name}: there is a controller without rack {rack}",
                    $"raftlog topic config set pairs retention.ms={_random.Next(1 << 29, 1 << 30)} --yes"
                );
                await cluster.StartAsync(lost);
            }
        }

        await pairs.FinishAsync(verdict);
        await triples.FinishAsync(verdict);
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private static List<int> InRack(ChaosCluster cluster, int rack) =>
        [.. cluster.Running.Where(index => index % Racks == rack)];

    private static Task SettleAsync(CliShell shell, string step) =>
        shell.CheckEventuallyAsync(
            $"{step}: the balancer finishes, and health finds nothing",
            """
            raftlog cluster balancer status | tee /dev/stderr | grep -E '\b(balanced|constrained)\b'
            raftlog cluster health | tee /dev/stderr | grep 'is healthy'
            """
        );

    private static async Task<string> GrowAsync(ChaosCluster cluster, int rack)
    {
        await cluster.StartAsync(Racks + rack);
        return $"after broker {Racks + rack + 1} joined";
    }

    /// <summary>Drains a broker of rack 0 or 1, each of which has two brokers by then.</summary>
    private async Task<string> DrainAsync(ChaosCluster cluster, CliShell shell)
    {
        var index = InRack(cluster, _random.Next(2))[_random.Next(2)];
        await shell.CheckAsync($"broker {index + 1} is drained", $"raftlog cluster node drain {index + 1} --yes");
        await cluster.StopAsync(index);
        await shell.CheckAsync(
            $"broker {index + 1} is removed",
            $"raftlog cluster node remove {index + 1} --wait --yes"
        );
        return $"after the drain of broker {index + 1}";
    }

    private async Task<string> LongOutageAsync(ChaosCluster cluster, CliShell shell)
    {
        var rack = _random.Next(Racks);
        var lost = InRack(cluster, rack);
        await shell.CheckAsync("the timeout is lowered", "raftlog cluster balancer enable --broker-down-timeout 2s");
        cluster.Kill(lost);
        await shell.CheckEventuallyAsync(
            $"the replicas and the vote of rack {rack} move to the other racks",
            "(raftlog cluster health || true) | tee /dev/stderr | grep 'would stop the metadata quorum'\n"
                + "raftlog cluster balancer status | tee /dev/stderr | grep -E '\\b(balanced|constrained)\\b'"
        );
        await shell.CheckAsync("the timeout is raised", "raftlog cluster balancer enable --broker-down-timeout 15m");
        await cluster.StartAsync(lost);
        return $"after a long outage of rack {rack}";
    }
}
