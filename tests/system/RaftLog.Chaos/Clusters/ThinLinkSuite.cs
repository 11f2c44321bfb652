using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Limits each connection between three brokers to 4 Mbit/s, and produces more than that. The producer must be slowed
/// down, and no partition may change its leader.
/// </summary>
internal sealed class ThinLinkSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "saturated";
    private const string IdleTopic = "idle";
    private const string Elections = "raftlog_raft_elections_total";
    private const int Partitions = 3;
    private const int LinkBytesPerSecond = 500_000;
    private const int PaddingBytes = 50_000;

    /// <summary>Each leader gets twice what its links carry.</summary>
    private const int RecordsPerSecond = 2 * Partitions * LinkBytesPerSecond / PaddingBytes;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan SettleMax = TimeSpan.FromMinutes(2);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 3);
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, 3);
        await view.CreateTopicAsync(IdleTopic, Partitions, 3);
        using var load = new ClusterLoad(
            cluster.Bootstrap,
            Topic,
            Partitions,
            producers: 1,
            RecordsPerSecond,
            paddingBytes: PaddingBytes
        );

        // The load's consumers create the offsets topic, whose first elections do not count.
        string[] topics = [Topic, IdleTopic, "__consumer_offsets"];
        if (!Polling.Until(() => Array.TrueForAll(topics, view.IsSettled), SettleMax))
            throw new TimeoutException($"The preferred leaders do not lead: {view.Describe(Topic)}");
        var before = (Elections: await cluster.SumAsync(Elections), load.Acknowledged);
        for (var i = 0; i < 9; i++)
            cluster.Mesh[i / 3, i % 3].BytesPerSecond = LinkBytesPerSecond;
        Polling.Rest(Duration);
        var elections = await cluster.SumAsync(Elections) - before.Elections;
        var acknowledged = load.Acknowledged - before.Acknowledged;
        cluster.Mesh.HealAll();
        await load.StopAsync();
        load.ReadFinally();

        var share = acknowledged * PaddingBytes / (Partitions * LinkBytesPerSecond * Duration.TotalSeconds);
        var report = LogChecker.Check(load.History.Events());
        verdict.Check("saturated links cause no election", elections == 0, $"{elections} elections");
        verdict.Check("at least half of the links' rate is acknowledged", share >= 0.5, $"{share:P0}");
        verdict.Check(
            "no record is lost, changed, duplicated or reordered",
            report.IsClean && load.ClientErrors == 0,
            $"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors {string.Join("; ", report.Findings.Take(5))}"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();
    }
}
