using System.Runtime.CompilerServices;
using Confluent.Kafka;

namespace RaftLog.ClientLoads;

/// <summary>
/// Confluent.Kafka, tuned for throughput as far as that keeps the guarantees that RaftLog.Client gives.
/// </summary>
internal sealed class ConfluentContender : IContender
{
    private static readonly TimeSpan FlushMax = TimeSpan.FromSeconds(60);

    private readonly LoadOptions _options;
    private readonly IProducer<Null, byte[]> _producer;
    private readonly Action<DeliveryReport<Null, byte[]>> _reported;
    private volatile Error? _failure;

    internal ConfluentContender(LoadOptions options)
    {
        _options = options;
        _reported = report => _failure = report.Error.IsError ? report.Error : _failure;
        _producer = new ProducerBuilder<Null, byte[]>(
            new ProducerConfig
            {
                BootstrapServers = options.Bootstrap,
                Acks = Acks.All,
                EnableIdempotence = true,
                LingerMs = options.Linger.TotalMilliseconds,
                BatchSize = LoadOptions.BatchBytes,
                BatchNumMessages = 1_000_000,
                QueueBufferingMaxMessages = 1_000_000,
                QueueBufferingMaxKbytes = 64 << 10,
                SocketNagleDisable = true,
                DeliveryReportFields = "status",
            }
        ).Build();
    }

    public async ValueTask EnqueueAsync(byte[] value)
    {
        while (true)
        {
            try
            {
                _producer.Produce(_options.Topic, new Message<Null, byte[]> { Value = value }, _reported);
                return;
            }
            catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
            {
                await Task.Delay(1); // the client has no signal to await
            }
        }
    }

    public Task FlushAsync() =>
        Task.Run(() =>
        {
            var left = _producer.Flush(FlushMax);
            if (left > 0)
                throw new IOException($"{left} records were not acknowledged in time.");
            if (_failure is { } failure)
                throw new IOException(failure.ToString());
        });

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(byte[] value) =>
        await _producer.ProduceAsync(_options.Topic, new Message<Null, byte[]> { Value = value });

    public Task ReadAsync(Func<byte[], bool> take) =>
        Task.Factory.StartNew(
            () => Read(take),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return ValueTask.CompletedTask;
    }

    private void Read(Func<byte[], bool> take)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = _options.Bootstrap,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnableAutoOffsetStore = false,
            SocketNagleDisable = true,
            ConsumeResultFields = "none",

            // By default librdkafka stops fetching for a second whenever its prefetch queue is full, and the queue
            // drains long before that.
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
        consumer.Assign(
            Enumerable
                .Range(0, _options.Partitions)
                .Select(p => new TopicPartitionOffset(_options.Topic, p, Offset.Beginning))
        );
        while (take(consumer.Consume(CancellationToken.None).Message.Value))
        {
            // Consume until the callback returns false.
        }

        consumer.Close();
    }
}
