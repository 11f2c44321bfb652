using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace RaftLog.Exchange.Transactions;

/// <summary>Produces and consumes text records for the checks, using Confluent.Kafka.</summary>
internal sealed record Broker(string Bootstrap)
{
    internal async Task CreateTopicAsync(string topic, int partitions = 1, Dictionary<string, string>? configs = null)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Bootstrap }).Build();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = topic,
                NumPartitions = partitions,
                Configs = configs,
            },
        ]);
    }

    /// <summary>Creates a producer whose transactions never time out within a run.</summary>
    internal IProducer<string, string?> Producer(string? transactionalId = null)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = Bootstrap,
            EnableIdempotence = true,
            CompressionType = CompressionType.Gzip,
            TransactionalId = transactionalId,
            TransactionTimeoutMs = 600_000,
            MessageTimeoutMs = (int)Tool.TimeMax.TotalMilliseconds,
        };
        var producer = new ProducerBuilder<string, string?>(config).SetLogHandler(static (_, _) => { }).Build();
        if (transactionalId is not null)
            producer.InitTransactions(Tool.TimeMax);
        return producer;
    }

    /// <summary>Consumes partition 0 from the beginning, indefinitely. Yields null at each partition EOF.</summary>
    /// <exception cref="TimeoutException">The consumer received nothing in time.</exception>
    internal IEnumerable<Line?> Follow(string topic, IsolationLevel isolation)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = Bootstrap,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            FetchWaitMaxMs = 100,
            CheckCrcs = true,
            IsolationLevel = isolation,
        };
        using var consumer = new ConsumerBuilder<string, string?>(config).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
        while (true)
        {
            var record = consumer.Consume(Tool.TimeMax)
                ?? throw new TimeoutException($"Nothing more comes from {topic}.");
            yield return record.IsPartitionEOF
                ? null
                : new Line(record.Offset, record.Message.Key, record.Message.Value);
        }
    }

    internal List<Line> ReadToEnd(string topic, IsolationLevel isolation) =>
        [.. Follow(topic, isolation).TakeWhile(static line => line is not null).OfType<Line>()];
}
