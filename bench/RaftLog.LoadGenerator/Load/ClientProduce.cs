using System.Diagnostics;
using Confluent.Kafka;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Produces with one idempotent Confluent.Kafka producer, at full speed or at a steady rate.
/// </summary>
internal sealed class ClientProduce : ILoad
{
    /// <summary>
    /// Latency sampling interval, in records. A delivery report per record would cost more than the send.
    /// </summary>
    private const int TimedEvery = 64;

    private readonly Workload _workload;
    private readonly Wire.Topic _topic;
    private readonly RecordValues _values;
    private readonly long[] _sent;
    private readonly TopicPartition[] _partitions;
    private readonly IProducer<Null, byte[]> _producer;
    private readonly Lock _timing = new();
    private volatile string? _fatal;

    internal ClientProduce(Workload workload, ISystemUnderTest system, Wire.Topic topic)
    {
        (_workload, _topic, _values, _sent) = (
            workload,
            topic,
            new RecordValues(workload.RecordBytes),
            new long[topic.Partitions]
        );
        _partitions = [.. Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartition(topic.Name, p))];
        _producer = new ProducerBuilder<Null, byte[]>(
            new ProducerConfig(Brokers.Of(system))
            {
                Acks = workload.AcksAll ? Acks.All : Acks.Leader,
                EnableIdempotence = workload.AcksAll,
                LingerMs = workload.LingerMs,
                BatchSize = workload.BatchBytes,
                BatchNumMessages = 1_000_000,
                QueueBufferingMaxKbytes = 64 << 10,
                QueueBufferingMaxMessages = 1_000_000,
                DeliveryReportFields = "status",
            }
        ).SetLogHandler(static (_, _) => { }).SetErrorHandler((_, error) => _fatal = error.IsFatal ? error.ToString() : _fatal).Build();
    }

    public long Records { get; private set; }

    public Latencies Latencies { get; private set; } = new();

    public async Task DriveAsync(TimeSpan duration)
    {
        (Records, Latencies) = (0, new Latencies());
        var driver = new Thread(() => Drive(duration)) { IsBackground = true };
        driver.Start();
        await Task.Run(driver.Join);
        if (_fatal is { } fatal)
            throw new IOException(fatal);
    }

    public Task<long> VerifyAsync() => ReadBack.RunAsync(_topic, _values, _sent);

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return ValueTask.CompletedTask;
    }

    private void Drive(TimeSpan duration)
    {
        var start = Stopwatch.GetTimestamp();
        var until = start + (long)(duration.TotalSeconds * Stopwatch.Frequency);
        var recordsMax = _workload.BytesMax / _workload.RecordBytes;
        var message = new Message<Null, byte[]> { Value = _values.NewBuffer() };
        for (long i = 0; i < recordsMax && _fatal is null; i++)
        {
            // Reading the clock costs about a tenth of a send.
            if (i % 16 == 0 && Stopwatch.GetTimestamp() >= until)
                break;
            Send(message, (int)(i % _topic.Partitions), i % TimedEvery == 0 ? Timed(WaitUntilDue(start, i)) : null);
            Records++;
        }

        var left = _producer.Flush(TimeSpan.FromSeconds(60));
        if (left > 0)
            _fatal ??= $"{left} records were not acknowledged within a minute.";
    }

    /// <summary>Returns the time from which the record's latency counts.</summary>
    private long WaitUntilDue(long start, long record)
    {
        if (_workload.Driver != Driver.Steady)
            return Stopwatch.GetTimestamp();
        var due = start + (record * Stopwatch.Frequency / _workload.RatePerSecond);
        Native.SleepUntil(due);
        return due;
    }

    private void Send(Message<Null, byte[]> message, int partition, Action<DeliveryReport<Null, byte[]>>? onDelivery)
    {
        RecordValues.Number(message.Value, _sent[partition], 0);
        while (true)
        {
            try
            {
                _producer.Produce(_partitions[partition], message, onDelivery);
                _sent[partition]++;
                return;
            }
            catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
            {
                // The producer queue is full. Sleep so that it can drain.
                Thread.Sleep(1);
            }
        }
    }

    private Action<DeliveryReport<Null, byte[]>> Timed(long start) =>
        report =>
        {
            if (report.Error.IsError)
                _fatal ??= report.Error.ToString();
            lock (_timing)
                Latencies.RecordSince(start);
        };
}
