using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Kills one broker with SIGKILL under an open-loop load. The largest end-to-end latency is then the outage that an
/// application sees: failure detection, leader election and the clients' retries together.
/// </summary>
internal static class FailoverRun
{
    internal static async Task<Measurement> RunAsync(
        ServerCluster cluster,
        SystemSpec spec,
        Workload workload,
        int round
    )
    {
        using var topic = await Topic.CreateAsync(cluster, workload);
        await using var load = new OpenLoop(workload, cluster, topic, workload.LingerMs);
        await load.DriveAsync(workload.WarmUp);

        // Always the same broker, so that the JVMs that carry out the failover stay warm. A new topic has leaders on
        // every broker.
        var victim = spec.Brokers - 1;
        await Task.WhenAll(load.DriveAsync(workload.Duration), cluster.KillAsync(victim));
        await cluster.RestartAsync(victim);
        await topic.WaitUntilInSyncAsync();
        return new Measurement
        {
            Round = round,
            System = spec,
            Family = workload.Family,
            Promise = workload.Promise,
            Records = load.Records,
            Seconds = workload.Duration.TotalSeconds,
            RecordBytes = workload.RecordBytes,
            CpuSeconds = double.NaN,
            Latency = LatencySummary.Of(load.Latencies.Histogram),
            RecordsVerified = await load.VerifyAsync(),
        };
    }
}
