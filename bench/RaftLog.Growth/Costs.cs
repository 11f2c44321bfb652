using System.Diagnostics;

namespace RaftLog.Growth;

/// <summary>One row of the table. Memory and idling are per broker; the other columns are for all brokers.</summary>
internal sealed class Costs
{
    internal const string TableHeader = """
        | State | Memory, MiB | Idle, ms/s | Startup | Scrape | List | Delete one | Create and delete a topic | 1,000 produces | Failover |
        |---|---|---|---|---|---|---|---|---|---|
        """;

    private const string Unrelated = "unrelated";

    /// <summary>Longer than a broker's session, so that a failover includes the fencing.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(10);

    private readonly List<double?> _columns = [];

    internal static async Task<Costs> MeasureAsync(Cluster cluster, Subject subject)
    {
        await cluster.Admin.CreateTopicAsync(new(Unrelated));
        await cluster.RunAsync("cluster health --wait");
        await cluster.StopAsync();

        var (meter, uptime) = (new CpuMeter(cluster), Stopwatch.StartNew());
        await cluster.StartAsync();
        await meter.MeasureIdleAsync();
        var startup = meter.Total - (meter.IdleRate * uptime.Elapsed.TotalSeconds);
        var costs = new Costs();
        costs._columns.AddRange([
            cluster.ProcessIds.Average(PrivateMiB),
            meter.IdleRate / cluster.ProcessIds.Count,
            startup,
            await meter.MeasureAsync(() => ScrapeAsync(cluster)),
            await meter.MeasureAsync(() => cluster.RunAsync(subject.List)),
            subject.DeleteOne is { } delete ? await meter.MeasureAsync(() => cluster.RunAsync(delete)) : null,
            await meter.MeasureAsync(() => CreateAndDeleteTopicAsync(cluster)),
            await meter.MeasureAsync(() => ProduceAsync(cluster)),
        ]);
        await cluster.KillLastAsync();
        costs._columns.Add(await meter.MeasureAsync(static () => Task.Delay(FailoverTime)));
        return costs;
    }

    internal string ToRow(string state) =>
        $"| {state} | {string.Join(" | ", _columns.Select(static cost => cost is null ? "-" : $"{cost:N0}"))} |";

    private static double PrivateMiB(int process) =>
        (ProcessUsage.ResidentBytes(process) - ProcessUsage.MappedFileBytes(process)) / (double)(1 << 20);

    private static async Task ScrapeAsync(Cluster cluster)
    {
        foreach (var url in cluster.AdminUrls)
            await Cluster.Http.GetByteArrayAsync(new Uri(url, "/metrics"));
    }

    private static async Task CreateAndDeleteTopicAsync(Cluster cluster)
    {
        await cluster.Admin.CreateTopicAsync(new("temporary"));
        await cluster.Admin.DeleteTopicAsync("temporary");
    }

    private static async Task ProduceAsync(Cluster cluster)
    {
        for (var i = 0; i < 1000; i++)
            await cluster.Producer.SendAsync(Unrelated, "key", "value");
    }
}
