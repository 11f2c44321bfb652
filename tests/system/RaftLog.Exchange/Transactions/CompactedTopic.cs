using System.Diagnostics;
using Confluent.Kafka;

namespace RaftLog.Exchange.Transactions;

/// <summary>
/// Compaction removes a topic's first batches, records at the start, middle and end of other batches, tombstones, and a
/// trailing aborted transaction. Consumers must receive each key's latest record at its original offset, followed by
/// new records.
/// </summary>
internal static class CompactedTopic
{
    private static readonly (int From, int Count, string? Value)[] Batches =
    [
        (0, 100, "replaced"),
        (0, 100, "replaced"),
        (0, 100, "thinned"),
        (0, 10, "replaced"),
        (90, 10, "end"),
        (40, 10, null),
        (0, 10, "beginning"),
    ];

    private static readonly Dictionary<string, string> Eager = new()
    {
        ["cleanup.policy"] = "compact",
        ["segment.ms"] = "100",
        ["min.cleanable.dirty.ratio"] = "0",
        ["delete.retention.ms"] = "0",
    };

    internal static async Task RunAsync(Broker broker, IReadOnlyList<Follower> followers, bool inTransactions)
    {
        var topic = inTransactions ? "compacted-transactions" : "compacted";
        await broker.CreateTopicAsync(topic, configs: Eager);
        using var producer = broker.Producer(inTransactions ? topic : null);
        var latest = new Dictionary<string, Line>();
        foreach (var (from, count, value) in Batches)
        {
            foreach (var line in await WriteAsync([.. Enumerable.Range(from, count)], value))
                latest[line.Key] = line;
        }

        var kept = latest
            .Values.Where(static line => line.Value is not null)
            .OrderBy(static line => line.Offset)
            .ToList();
        AwaitCompaction(broker, topic, kept);
        using var audience = new FollowerSet(followers, topic);
        await audience.ExpectAsync(kept);

        // Use a new key and no abort: a consumer that lags by more than delete.retention.ms has no guarantees.
        if (inTransactions)
            producer.BeginTransaction();
        var next = await Line.WriteAsync(producer, topic, [100], "next");
        if (inTransactions)
            producer.CommitTransaction(Tool.TimeMax);
        await audience.ExpectAsync(next);
        return;

        async Task<Line[]> WriteAsync(int[] keys, string? value)
        {
            if (!inTransactions)
                return await Line.WriteAsync(producer, topic, keys, value);
            producer.BeginTransaction();
            var lines = await Line.WriteAsync(producer, topic, keys, value);
            producer.CommitTransaction(Tool.TimeMax);
            producer.BeginTransaction();
            await Line.WriteAsync(producer, topic, keys, "aborted");
            producer.AbortTransaction(Tool.TimeMax);
            return lines;
        }
    }

    private static void AwaitCompaction(Broker broker, string topic, List<Line> kept)
    {
        var clock = Stopwatch.StartNew();
        while (broker.ReadToEnd(topic, IsolationLevel.ReadUncommitted) is var found && !found.SequenceEqual(kept))
        {
            if (kept.Except(found).FirstOrDefault() is { } lost)
                throw new InvalidOperationException($"Compaction has removed {lost}");
            if (clock.Elapsed > Tool.TimeMax)
                throw new TimeoutException($"Compaction leaves {found.Except(kept).FirstOrDefault()}");
        }
    }
}
