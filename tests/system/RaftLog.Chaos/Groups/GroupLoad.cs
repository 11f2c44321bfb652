using System.Diagnostics;
using Confluent.Kafka;

namespace RaftLog.Chaos.Groups;

/// <summary>Produces to every partition at a low, steady rate.</summary>
internal sealed class GroupLoad : IDisposable
{
    private static readonly TimeSpan FlushMax = TimeSpan.FromSeconds(60);

    private readonly IProducer<Null, byte[]> _producer;
    private readonly Task _loop;
    private volatile bool _isEnding;
    private int _failed;
    private long _sent;

    internal GroupLoad(string bootstrap, string topic, int partitions, int recordsPerSecond)
    {
        _producer = new ProducerBuilder<Null, byte[]>(
            new ProducerConfig
            {
                BootstrapServers = bootstrap,
                EnableIdempotence = true,
                Acks = Acks.All,
                ReconnectBackoffMs = 10,
                ReconnectBackoffMaxMs = 200,
                MessageTimeoutMs = 120_000,
            }
        ).SetLogHandler(static (_, _) => { }).Build();
        _loop = DedicatedThread.Run(() => Send(topic, partitions, recordsPerSecond));
    }

    /// <summary>The number of records that failed.</summary>
    internal int Failed => Volatile.Read(ref _failed);

    /// <summary>The number of records sent so far, round-robin across partitions.</summary>
    internal long Sent => Volatile.Read(ref _sent);

    internal async Task EndAsync()
    {
        _isEnding = true;
        await _loop;
        _producer.Flush(FlushMax);
    }

    public void Dispose()
    {
        _isEnding = true;
        _producer.Dispose();
    }

    private void Send(string topic, int partitions, int recordsPerSecond)
    {
        var value = new byte[100];
        var clock = Stopwatch.StartNew();
        for (long sent = 0; !_isEnding; sent++)
        {
            Polling.Pace(clock, sent, recordsPerSecond);
            try
            {
                _producer.Produce(
                    new TopicPartition(topic, (int)(sent % partitions)),
                    new Message<Null, byte[]> { Value = value },
                    Report
                );
                Interlocked.Increment(ref _sent);
            }
            catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
            {
                Polling.Moment();
            }
        }
    }

    private void Report(DeliveryReport<Null, byte[]> report)
    {
        if (report.Error.IsError)
            Interlocked.Increment(ref _failed);
    }
}
