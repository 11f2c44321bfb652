using Confluent.Kafka;
using RaftLog.Client;

namespace RaftLog.Chaos.Clusters;

/// <summary>Produces one record to each partition of a topic, and waits for all acknowledgements.</summary>
internal sealed class EveryPartitionProducer : IAsyncDisposable
{
    /// <summary>
    /// librdkafka sends one request per partition, and its cost per request grows with the number of partitions. With
    /// 10,000 partitions it needs as much CPU time as the brokers, so the .NET client takes over.
    /// </summary>
    private const int LibrdkafkaPartitionsMax = 1000;

    private readonly int _partitions;
    private readonly Func<int, Task> _produce;
    private readonly Func<ValueTask> _dispose;

    internal EveryPartitionProducer(string bootstrap, string topic, int partitions, TimeSpan timeout)
    {
        _partitions = partitions;
        if (partitions > LibrdkafkaPartitionsMax)
        {
            var client = new RaftLogClient(bootstrap);
            var managed = client.CreateProducer<int, int>(new() { DeliveryTimeout = timeout });
            _produce = p => managed.SendAsync(topic, p, p, new() { Partition = p }).AsTask();
            _dispose = client.DisposeAsync;
            return;
        }

        var producer = new ProducerBuilder<Null, int>(
            new ProducerConfig
            {
                BootstrapServers = bootstrap,
                Acks = Acks.All,
                LingerMs = 0,
                ReconnectBackoffMs = 10,
                ReconnectBackoffMaxMs = 100,
                RetryBackoffMs = 20,
                RetryBackoffMaxMs = 100,
                TopicMetadataRefreshFastIntervalMs = 100,
                MessageTimeoutMs = (int)timeout.TotalMilliseconds,
            }
        ).SetLogHandler(static (_, _) => { }).Build();
        _produce = p => producer.ProduceAsync(new TopicPartition(topic, p), new Message<Null, int> { Value = p });
        _dispose = () =>
        {
            producer.Dispose();
            return ValueTask.CompletedTask;
        };
    }

    internal Task ProduceAsync() => Task.WhenAll(Enumerable.Range(0, _partitions).Select(_produce));

    public ValueTask DisposeAsync() => _dispose();
}
