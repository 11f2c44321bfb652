using RaftLog.LogChecker;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// A negative control for the power cut tests: on a disk that ignores segment fsyncs, the broker must lose acknowledged
/// records and the checker must report the loss.
/// </summary>
internal sealed class PowerControlSuite(Verdict verdict)
{
    private const string Topic = "control";
    private const int Partitions = 4;
    private static readonly TimeSpan LieMax = TimeSpan.FromSeconds(60);

    internal async Task RunAsync()
    {
        string[] host = [Programs.Self, PowerCutHost.Mode];
        using var cluster = new ChaosCluster(host, 1, "logging.level=warn") { PowerCut = PowerCutHost.Lie };
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, 1);
        using var load = new ClusterLoad(cluster.Bootstrap, Topic, Partitions, producers: 1, recordsPerSecond: 1000);

        // The number of fsyncs for a thousand records depends on the machine.
        var hasLied = Polling.Until(
            () => File.ReadAllText(cluster.LogOf(0)).Contains(PowerCutHost.FirstLie, StringComparison.Ordinal),
            LieMax
        );
        var before = load.Acknowledged;
        Polling.Until(() => load.Acknowledged > before + 1000, LieMax);
        var acknowledged = load.Acknowledged;
        load.Abandon();
        cluster.CutPower(cluster.Running);
        await cluster.StartAllAsync();
        load.ReadFinally();

        var report = LogChecker.LogChecker.Check(load.History.Events());
        verdict.Check(
            "control: a disk that lies about syncs loses acknowledged records, and the checker sees it",
            hasLied
                && acknowledged > before + 1000
                && report.CountOf(Anomaly.Unseen) + report.CountOf(Anomaly.LostWrite) > 0,
            $"{report.CountOf(Anomaly.Unseen) + report.CountOf(Anomaly.LostWrite)} of {acknowledged} lost"
        );
    }
}
