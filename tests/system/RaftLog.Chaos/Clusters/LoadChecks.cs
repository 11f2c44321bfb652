using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Clusters;

/// <summary>The checks of a <see cref="ClusterLoad"/> that must run without a failed write.</summary>
internal static class LoadChecks
{
    /// <summary>True once every partition has acknowledged more records.</summary>
    internal static bool AcceptsWrites(this ClusterLoad load, TimeSpan atMost)
    {
        load.Gaps.Restart();
        var partitions = Enumerable.Range(0, load.Gaps.Acknowledgements.Length);
        return Polling.Until(() => load.Gaps.AllAcknowledged(partitions, 50), atMost);
    }

    /// <summary>Stops the load, and checks its history.</summary>
    internal static async Task FinishAsync(this ClusterLoad load, Verdict verdict)
    {
        await load.StopAsync();
        load.ReadFinally();
        var report = LogChecker.Check(load.History.Events());
        verdict.Check(
            "no write failed, and no record is lost, duplicated or reordered",
            report.IsClean && load.ClientErrors == 0,
            $"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors {string.Join("; ", report.Findings.Take(5))}"
        );
    }
}
