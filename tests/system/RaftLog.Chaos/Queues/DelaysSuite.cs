using System.Collections.Concurrent;
using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Client;

namespace RaftLog.Chaos.Queues;

/// <summary>
/// Measures how many waiting records in one partition affect the other records, and how punctual they are.
/// </summary>
internal sealed class DelaysSuite(IReadOnlyList<string> broker, int waiting, Verdict verdict)
{
    private const int DuePerSecond = 1000;
    private const int RatePairs = 9;
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(20);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 3);
        await cluster.StartAllAsync();
        await using var client = new RaftLogClient(cluster.Bootstrap);
        await CompareRatesAsync(client);
        await MeasureLatenessAsync(cluster, client);
    }

    private static ShareConsumer<int, int> ConsumerOf(RaftLogClient client, TestQueue queue, int prefetch = 0) =>
        client.CreateShareConsumer<int, int>(
            new()
            {
                GroupId = queue.Name,
                Topics = [queue.Name],
                MaxConcurrency = 500,
                Prefetch = prefetch,
            }
        );

    private async Task CompareRatesAsync(RaftLogClient client)
    {
        var (plain, crowded) = (new TestQueue(client, "plain"), new TestQueue(client, "crowded"));
        await Task.WhenAll(plain.CreateAsync(1), crowded.CreateAsync(1));
        await crowded.SendAsync(Enumerable.Range(0, waiting), static i =>
            DateTimeOffset.UtcNow.AddDays(1).AddSeconds(i)
        );
        List<double> ratios = [];
        for (var pair = 0; pair < RatePairs; pair++)
            ratios.Add(await TimeAsync(plain) / await TimeAsync(crowded));
        var median = ratios.Order().ElementAt(RatePairs / 2);
        verdict.Check(
            $"with {waiting} records waiting, the others keep 90 % of their rate",
            median >= 0.9 && await crowded.UntilAsync(1, p => p.Waiting == waiting),
            $"{median:P0}, the median of {RatePairs} pairs"
        );

        async Task<TimeSpan> TimeAsync(TestQueue queue)
        {
            await queue.SendAsync(Enumerable.Range(0, 2 * waiting));
            await using var consumer = ConsumerOf(client, queue, prefetch: 500);
            var clock = new Stopwatch();
            await foreach (var delivery in consumer.ReadAsync().Take(2 * waiting))
            {
                clock.Start();
                _ = delivery.AcceptAsync();
            }

            return clock.Elapsed;
        }
    }

    /// <summary>
    /// The due times are shuffled, so every delivery reads another part of the log. The leader dies first.
    /// </summary>
    private async Task MeasureLatenessAsync(ChaosCluster cluster, RaftLogClient client)
    {
        var queue = new TestQueue(client, "scheduled");
        await queue.CreateAsync(1);
        var first = DateTimeOffset.UtcNow + FailoverTime;
        await queue.SendAsync(Enumerable.Range(0, waiting).Shuffle(), DueTime);
        ConcurrentDictionary<int, double> lateMs = [];
        var consumer = ConsumerOf(client, queue);
        var running = consumer.RunAsync(
            (delivery, _) =>
            {
                lateMs.TryAdd(
                    delivery.Record.Value,
                    (DateTimeOffset.UtcNow - DueTime(delivery.Record.Value)).TotalMilliseconds
                );
                return ValueTask.CompletedTask;
            }
        );
        await queue.UntilAsync(1, static p => p.Waiting == p.Lag);
        cluster.Kill((int)(await client.Admin.DescribeTopicAsync(queue.Name)).Partitions[0].Leader! - 1);
        await queue.UntilAsync(1, static p => p.Lag == 0);
        await consumer.DisposeAsync();
        await running;

        List<double> sorted = [.. lateMs.Values.Order()];
        var p99 = sorted[sorted.Count * 99 / 100];
        verdict.Check(
            "after a failover, every record arrives and none early",
            sorted.Count == waiting && sorted[0] >= 0,
            $"{sorted.Count} of {waiting}, the earliest {sorted[0]:F1} ms late"
        );
        verdict.Check(
            "99 % arrive within 250 ms of their time",
            p99 <= 250,
            $"median {sorted[sorted.Count / 2]:F0} ms, p99 {p99:F0} ms"
        );

        DateTimeOffset DueTime(int number) => first.AddSeconds((double)number / DuePerSecond);
    }
}
