using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Power;

/// <summary>
/// A negative control for the power cut tests: on a disk that ignores cache flushes, a broker with the default
/// configuration must lose acknowledged records, and the checker must report the loss.
/// </summary>
internal sealed class PowerControlSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Claim = "control: a disk that lies about fsyncs loses acknowledged records";
    private const string Topic = "control";
    private const int Partitions = 4;
    private const int RecordsAtRisk = 1000;
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(60);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 1);
        if (!cluster.TryMountDisks(out var problem))
        {
            verdict.Skip(Claim, problem);
            return;
        }

        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, 1);
        using var load = new ClusterLoad(cluster.Bootstrap, Topic, Partitions, producers: 1, recordsPerSecond: 1000);
        verdict.Check(
            "control: appends go through the WAL",
            await Polling.UntilAsync(() => WritePaths.UsesWalAsync(cluster, 0), StepMax),
            $"after {load.Acknowledged} records"
        );

        cluster.DiskOf(0).IgnoreFlushes();
        var durable = load.Acknowledged;
        Polling.Until(() => load.Acknowledged > durable + RecordsAtRisk, StepMax);
        load.Abandon();
        cluster.CutPower([0]);
        await cluster.StartAllAsync();
        load.ReadFinally();

        var report = LogChecker.Check(load.History.Events());
        var lost = report.CountOf(Anomaly.Unseen) + report.CountOf(Anomaly.LostWrite);
        verdict.Check(Claim, lost > 0, $"the checker reports {lost} of {load.Acknowledged} as lost");
    }
}
