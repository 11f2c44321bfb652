using System.Diagnostics;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Fills a topic in bulk, kills one broker, and reads the topic once. A third of the partitions then come from former
/// followers, which keep no large appends in the page cache.
/// </summary>
internal static class FailoverReadRun
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    internal static async Task<Measurement> RunAsync(
        ServerCluster cluster,
        SystemSpec spec,
        Workload workload,
        int round
    )
    {
        using var topic = await Topic.CreateAsync(cluster, workload);
        await using var fill = new RawProduce(workload, topic);
        await fill.DriveAsync(WaitMax);

        var victim = spec.Brokers - 1;
        var lost = BrokerAddress.FirstOf(cluster.Bootstrap.Split(',')[victim], spec.IsTls);
        await cluster.KillAsync(victim);
        var clock = Stopwatch.StartNew();
        while (topic.Leaders.Any(leader => leader.Port == lost.Port))
        {
            if (clock.Elapsed > WaitMax)
                throw new TimeoutException("The killed broker's partitions got no new leaders.");
            await topic.RefreshAsync();
        }

        clock.Restart();
        var verified = await fill.VerifyAsync();
        var seconds = clock.Elapsed.TotalSeconds;
        await cluster.RestartAsync(victim);
        await topic.WaitUntilInSyncAsync();
        return new Measurement
        {
            Round = round,
            System = spec,
            Family = workload.Family,
            Promise = workload.Promise,
            Records = verified,
            Seconds = seconds,
            RecordBytes = workload.RecordBytes,
            CpuSeconds = double.NaN,
            RecordsVerified = verified,
        };
    }
}
