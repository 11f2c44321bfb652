using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Groups;

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Runs transactional consume-transform-produce workers on three brokers under <see cref="TransactionFaults"/>.
/// <see cref="TransactionChecker"/> verifies the results, and <see cref="StabilityChecker"/> verifies how long offsets
/// stay unstable. The slack multiplies the grace period.
/// </summary>
internal sealed class TransactionsSuite(
    IReadOnlyList<string> broker,
    TransactionFaultCounts counts,
    int seed,
    int slack,
    Verdict verdict
)
{
    internal static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);
    internal static readonly string[] Topics =
    [
        Pipeline.Input,
        .. Pipeline.Outputs,
        "__consumer_offsets",
        "__transaction_state",
    ];

    private const int RecordsPerSecond = 90;
    private const int FindingsShown = 5;
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly string[] Settings =
    [
        "logging.level=info",
        "topicDefaults.log.cleaner.backoff.ms=1000",
        "groups.group.initial.rebalance.delay.ms=0",
        $"groups.group.min.session.timeout.ms={Pipeline.TimeoutMs}",
        $"groups.offsets.topic.num.partitions={Pipeline.Partitions}",
        $"transactions.transaction.state.log.num.partitions={Pipeline.Partitions}",
    ];

    private readonly Stopwatch _clock = Stopwatch.StartNew();

    internal async Task RunAsync()
    {
        Console.WriteLine($"transactions: {counts.Total} faults, seed {seed}, from {DateTime.UtcNow:HH:mm:ss.f}");

        // Workers run for seconds under light load, so tiered recompilation and spin-waiting would cost more
        // CPU time than their work.
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCounting", "0");
        Environment.SetEnvironmentVariable("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", "0");
        using var cluster = new ChaosCluster(broker, 3, Settings);
        try
        {
            using var workforce = new WorkerGroups(cluster, verdict);
            if (!cluster.TryMountDisks(out var problem))
                verdict.Skip("power cuts", problem);
            await cluster.StartAllAsync();
            using var view = new ClusterView(cluster.Bootstrap);
            await view.CreateTopicAsync(Pipeline.Input, Pipeline.Partitions, cluster.Count);
            await view.CreateTopicAsync(
                Pipeline.Plain,
                Pipeline.Partitions,
                cluster.Count,
                new() { ["segment.ms"] = "5000" }
            );
            await view.CreateTopicAsync(
                Pipeline.Compacted,
                Pipeline.Partitions,
                cluster.Count,
                new()
                {
                    ["segment.ms"] = "2000",
                    ["cleanup.policy"] = "compact",
                    ["min.cleanable.dirty.ratio"] = "0.1",
                }
            );
            await WorkAsync(cluster, view, workforce);
        }
        catch (Exception e)
        {
            verdict.Abort(e);
        }

        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private async Task WorkAsync(ChaosCluster cluster, ClusterView view, WorkerGroups workforce)
    {
        using var load = new GroupLoad(cluster.Bootstrap, Pipeline.Input, Pipeline.Partitions, RecordsPerSecond);
        await using var observer = new StabilityObserver(cluster, Topics, workforce.Groups, _clock);
        await using var live = new ResultReader(cluster.Bootstrap);
        foreach (var worker in workforce.Workers)
            worker.Start();
        AwaitProgress();
        var faults = new TransactionFaults(cluster, view, workforce, observer, new Random(seed), _clock);
        await faults.RunAsync(counts, AwaitProgress);
        await load.EndAsync();

        long[] ends =
        [
            .. Enumerable
                .Range(0, Pipeline.Partitions)
                .Select(p => (load.Sent + Pipeline.Partitions - 1 - p) / Pipeline.Partitions),
        ];
        verdict.Check("the input took every record", load.Failed == 0, $"{load.Sent - load.Failed} of {load.Sent}");
        Await("every group commits the input to its end", () =>
            workforce.Groups.All(group => observer.Newest(group).Select(static s => s.Stable).SequenceEqual(ends))
        );
        foreach (var worker in workforce.Workers)
            worker.Kill();
        var gone = _clock.Elapsed;
        Await("every partition and position becomes stable", () => observer.IsAllStable(gone));
        List<StableSample> samples = [.. observer.Samples];
        await using var final = new ResultReader(cluster.Bootstrap);
        Await("readers come to the end", () => HasReadAll(live) && HasReadAll(final));

        var history = new TransactionHistory(
            workforce.Groups,
            ends,
            workforce.Workers.SelectMany(static w => w.Attempts).ToDictionary(),
            [.. live.Results],
            [.. final.Results]
        );
        Judge(
            history,
            samples,
            new StabilityChecker(TimeSpan.FromMilliseconds(Pipeline.TimeoutMs), Grace * slack, faults.Outages)
        );
        foreach (var group in workforce.Workers.GroupBy(static w => w.Group))
            JudgeWork(group);
        return;

        bool HasReadAll(ResultReader reader) =>
            Pipeline.Outputs.All(topic => reader.HasReached(topic, observer.Newest(topic).Select(static s => s.End)));

        void AwaitProgress()
        {
            var unwritten = (load.Sent / Pipeline.Partitions) + 1;
            var behind = workforce.Groups.Where(group => !live.HasPassed(group, unwritten));
            if (!Polling.Until(() => !behind.Any(), RecoveryMax))
                throw new TimeoutException(
                    $"Results of {string.Join(" and ", behind)} do not come. Unstable: [{observer.DescribeHeld()}]"
                );
        }
    }

    private void Await(string claim, Func<bool> holds) =>
        verdict.Check(claim, Polling.Until(holds, RecoveryMax), $"at {_clock.Elapsed:mm\\:ss\\.f}");

    private void Judge(TransactionHistory history, List<StableSample> samples, StabilityChecker stability)
    {
        Console.WriteLine(
            $"  {history.Final.Count} results, {samples.Count} looks at stable offsets; with all brokers there, unstable for at most {stability.Longest(samples).TotalSeconds:F1} s"
        );
        var findings = TransactionChecker
            .Check(history)
            .Concat(stability.Check(samples))
            .ToLookup(static f => f.Anomaly, static f => $"\n    {f.What}");
        foreach (var anomaly in Enum.GetValues<TransactionAnomaly>())
            verdict.Check(
                $"no {anomaly}",
                !findings.Contains(anomaly),
                $"{findings[anomaly].Count()}{string.Concat(findings[anomaly].Take(FindingsShown))}"
            );
        var held = samples
            .Where(static s => s.IsHeld)
            .CountBy(static s => s.Subject[..s.Subject.LastIndexOf('-')])
            .ToDictionary();
        verdict.Check(
            "open transactions were seen to hold outputs and groups",
            Pipeline.Outputs.Concat(history.Groups).All(held.ContainsKey),
            string.Join(' ', held)
        );
    }

    private void JudgeWork(IGrouping<string, Worker> group)
    {
        var outcomes = group.SelectMany(static w => w.Attempts.Values).CountBy(static a => a.Outcome).ToDictionary();
        verdict.Check(
            $"{group.Key}: enough was judged",
            outcomes.GetValueOrDefault(Outcome.Committed) >= counts.Total && outcomes.ContainsKey(Outcome.Aborted),
            string.Join(' ', outcomes)
        );
        verdict.Check(
            $"{group.Key}: no worker ended by itself",
            !group.Any(static w => w.HasEndedByItself),
            $"clients began anew: {string.Join(' ', group.SelectMany(static w => w.Restarts).CountBy(static error => error))}"
        );
    }
}
