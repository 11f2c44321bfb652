using System.Diagnostics;
using Confluent.Kafka;

namespace RaftLog.Chaos.Clusters;

/// <summary>Produces and consumes numbered records, for suites that check which records survive.</summary>
internal static class NumberedRecords
{
    private static readonly TimeSpan ElectionMax = TimeSpan.FromSeconds(12);

    /// <summary>Produces records one after the other; returns how many were acknowledged.</summary>
    internal static async Task<int> ProduceAsync(ChaosCluster cluster, string topic, int first, int count)
    {
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = cluster.Bootstrap,
                Acks = Acks.All,
                MessageTimeoutMs = (int)ElectionMax.TotalMilliseconds,
            }
        ).SetLogHandler((_, _) => { }).Build();
        var sent = Enumerable
            .Range(first, count)
            .Select(i => producer.ProduceAsync(topic, new Message<Null, string> { Value = $"{i}" }))
            .ToList();
        var acknowledged = 0;
        foreach (var record in sent)
        {
            try
            {
                await record;
                acknowledged++;
            }
            catch (ProduceException<Null, string>)
            {
                // Counted by the caller.
            }
        }

        return acknowledged;
    }

    /// <summary>Reads partition 0 until the expected number of distinct records is found, or until a timeout.</summary>
    internal static int Consume(ChaosCluster cluster, string topic, int expected)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig
            {
                BootstrapServers = cluster.Bootstrap,
                GroupId = "judge",
                EnableAutoCommit = false,
                AutoOffsetReset = AutoOffsetReset.Earliest,
            }
        ).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        var found = new HashSet<string>();
        var clock = Stopwatch.StartNew();
        while (found.Count < expected && clock.Elapsed < TimeSpan.FromSeconds(30))
        {
            if (consumer.Consume(TimeSpan.FromMilliseconds(200)) is { } result)
                found.Add(result.Message.Value);
        }

        return found.Count;
    }
}
