using System.Diagnostics;
using Confluent.Kafka;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// A producer that sends to all partitions in turn and notes how long each goes without an acknowledgement.
/// </summary>
internal sealed class GapClient : IDisposable
{
    private const int QueueMax = 50_000;

    private readonly IProducer<Null, byte[]> _producer;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _sending;

    internal GapClient(string bootstrap, string topic, int partitions, int recordsPerSecond, ProducerConfig config)
    {
        config.BootstrapServers = bootstrap;
        config.QueueBufferingMaxMessages = QueueMax;
        Gaps = new PartitionGaps(partitions);
        _producer = new ProducerBuilder<Null, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        _sending = DedicatedThread.Run(() => Send(topic, partitions, recordsPerSecond));
    }

    internal PartitionGaps Gaps { get; }

    /// <summary>The library's defaults, which include acks=all.</summary>
    internal static ProducerConfig Defaults() => new() { Acks = Acks.All };

    /// <summary>Settings for a producer that retries quickly.</summary>
    internal static ProducerConfig Quick() =>
        new()
        {
            Acks = Acks.All,
            LingerMs = 0,
            ReconnectBackoffMs = 10,
            ReconnectBackoffMaxMs = 50,
            RetryBackoffMs = 10,
            RetryBackoffMaxMs = 50,
            TopicMetadataRefreshFastIntervalMs = 50,
        };

    public void Dispose()
    {
        _stop.Cancel();
        _sending.Wait();
        _producer.Flush(TimeSpan.FromSeconds(10));
        _producer.Dispose();
        _stop.Dispose();
    }

    private void Send(string topic, int partitions, int recordsPerSecond)
    {
        var value = new byte[100];
        var clock = Stopwatch.StartNew();
        for (long sent = 0; !_stop.IsCancellationRequested; sent++)
        {
            Polling.Pace(clock, sent, recordsPerSecond);
            var partition = (int)(sent % partitions);
            try
            {
                _producer.Produce(
                    new TopicPartition(topic, partition),
                    new Message<Null, byte[]> { Value = value },
                    report =>
                    {
                        if (!report.Error.IsError)
                            Gaps.OnAcknowledged(partition);
                    }
                );
            }
            catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
            {
                // The gap continues: it is measured between acknowledgements, not sends.
                Polling.Moment();
            }
        }
    }
}
