using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Power;

/// <summary>
/// Load on every write path: small appends with three replicas and with one, bulk appends, and transactions over a
/// plain and a compacted topic. All segments are small, so that they roll often.
/// </summary>
internal sealed class MixedLoad : IDisposable
{
    internal const string Single = "single";
    internal const string Bulk = "bulk";

    private const string Plain = "transactions";
    private const string Compacted = "compacted";
    private const int TransactionPartitions = 2;
    private const int FindingsShown = 5;

    private static readonly Workload[] Workloads =
    [
        new("small", Partitions: 6, Replicas: 3, RecordsPerSecond: 900, PaddingBytes: 0, SegmentBytes: 256 << 10),
        new(Single, Partitions: 3, Replicas: 1, RecordsPerSecond: 600, PaddingBytes: 0, SegmentBytes: 256 << 10),
        // Followers write appends of 128 KiB or more with direct I/O.
        new(Bulk, Partitions: 3, Replicas: 3, RecordsPerSecond: 12, PaddingBytes: 150_000, SegmentBytes: 4 << 20),
    ];

    private readonly ClusterView _view;
    private readonly List<(Workload Workload, ClusterLoad Load)> _loads;
    private readonly TransactionalLoad _transactions;

    private MixedLoad(string bootstrap, ClusterView view)
    {
        _view = view;
        _loads =
        [
            .. Workloads.Select(each =>
                (
                    each,
                    new ClusterLoad(
                        bootstrap,
                        each.Topic,
                        each.Partitions,
                        producers: 1,
                        each.RecordsPerSecond,
                        paddingBytes: each.PaddingBytes
                    )
                )
            ),
        ];
        _transactions = new TransactionalLoad(bootstrap, [Plain, Compacted], TransactionPartitions);
    }

    /// <summary>Every topic that the load writes to, with its replication factor.</summary>
    private static IEnumerable<(string Topic, int Replicas)> Topics =>
        [
            .. Workloads.Select(static each => (each.Topic, each.Replicas)),
            (Plain, 3),
            (Compacted, 3),
            ("__transaction_state", 3),
        ];

    internal static async Task<MixedLoad> StartAsync(string bootstrap, ClusterView view)
    {
        foreach (var (topic, partitions, replicas, _, _, segmentBytes) in Workloads)
            await view.CreateTopicAsync(topic, partitions, replicas, new() { ["segment.bytes"] = $"{segmentBytes}" });
        await view.CreateTopicAsync(Plain, TransactionPartitions, 3, new() { ["segment.ms"] = "5000" });
        await view.CreateTopicAsync(
            Compacted,
            TransactionPartitions,
            3,
            new()
            {
                ["segment.ms"] = "1000",
                ["cleanup.policy"] = "compact",
                ["min.cleanable.dirty.ratio"] = "0.01",
            }
        );
        return new MixedLoad(bootstrap, view);
    }

    /// <summary>Pauses all producers except the producer of one topic. Null resumes all producers.</summary>
    internal void WriteOnly(string? topic)
    {
        _transactions.SetPaused(topic is not null);
        foreach (var (workload, load) in _loads)
            load.SetPaused(topic is not null && workload.Topic != topic);
    }

    /// <summary>
    /// Waits until every producer has new acknowledgements from all its partitions, and every partition has a leader
    /// and a full ISR. Returns null, or the state of the first topic that did not recover.
    /// </summary>
    internal string? AwaitRecovery(TimeSpan atMost)
    {
        var commits = _transactions.Commits;
        foreach (var (_, load) in _loads)
            load.Gaps.Restart();
        foreach (var (workload, load) in _loads)
        {
            if (!Polling.Until(() => load.Gaps.AllAcknowledged(Enumerable.Range(0, workload.Partitions), 2), atMost))
                return $"{workload.Topic} accepts no writes ({_view.Describe(workload.Topic)})";
        }

        if (!Polling.Until(() => _transactions.Commits > commits + 1, atMost))
            return $"no transaction commits ({_view.Describe(Plain)}; {_view.Describe(Compacted)})";
        return Topics
            .Where(each => !_view.WaitUntilWhole(each.Topic, each.Replicas, atMost))
            .Select(each => $"{each.Topic} lacks a leader or an in-sync replica ({_view.Describe(each.Topic)})")
            .FirstOrDefault();
    }

    /// <summary>Stops the load, reads all topics and checks them against the acknowledgements.</summary>
    internal async Task JudgeAsync(Verdict verdict)
    {
        await Task.WhenAll([_transactions.StopAsync(), .. _loads.Select(static each => each.Load.StopAsync())]);
        foreach (var (workload, load) in _loads)
        {
            load.ReadFinally();
            var report = LogChecker.Check(load.History.Events());
            verdict.Check(
                $"{workload.Topic}: no record is lost, changed, duplicated or reordered",
                report is { IsClean: true, PartitionsUnjudged: 0 } && load.ClientErrors == 0,
                $"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors{Lines(report.Findings)}"
            );
        }

        var partitions = _transactions.ReadFinally();
        var findings = _transactions.Ledger.Check(partitions).ToList();
        verdict.Check(
            "exactly the committed transactions are visible",
            findings.Count == 0,
            $"{_transactions.Commits} commits{Lines(findings)}"
        );
        var removed = partitions[$"{Plain}-0"].Count - partitions[$"{Compacted}-0"].Count;
        verdict.Check("compaction ran", removed > 0, $"{removed} records removed from {Compacted}-0");
    }

    public void Dispose()
    {
        _transactions.Dispose();
        foreach (var (_, load) in _loads)
            load.Dispose();
    }

    private static string Lines<T>(IEnumerable<T> findings) =>
        string.Concat(findings.Take(FindingsShown).Select(static finding => $"\n    {finding}"));

    private sealed record Workload(
        string Topic,
        int Partitions,
        int Replicas,
        int RecordsPerSecond,
        int PaddingBytes,
        int SegmentBytes
    );
}
