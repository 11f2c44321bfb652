using System.Diagnostics;
using Confluent.Kafka;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Produces single records on a fixed schedule without waiting for acknowledgements, and consumes them. Latency runs
/// from the scheduled send time until the record is consumed. Uses Confluent.Kafka; without linger, a request holds the
/// records that are waiting for its partition. Each partition has one producer, so that the order of its records can be
/// verified.
/// </summary>
internal sealed class OpenLoop : ILoad
{
    // An overloaded system gets time to work off its backlog, so that the overload shows as latency.
    private static readonly TimeSpan BacklogTimeout = TimeSpan.FromSeconds(100);

    private readonly Workload _workload;
    private readonly Wire.Topic _topic;
    private readonly RecordValues _values;
    private readonly long[] _sent;
    private readonly long[] _received;
    private readonly IProducer<Null, byte[]>[] _producers;
    private readonly IConsumer<Ignore, byte[]> _consumer;
    private readonly Thread _reader;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _caughtUp = new(0);
    private long _outstanding;
    private volatile Latencies _latencies = new();
    private volatile string? _failure;

    internal OpenLoop(Workload workload, ISystemUnderTest system, Wire.Topic topic, int lingerMs = 0)
    {
        (_workload, _topic, _values) = (workload, topic, new RecordValues(workload.RecordBytes));
        (_sent, _received) = (new long[topic.Partitions], new long[topic.Partitions]);
        var builder = new ProducerBuilder<Null, byte[]>(
            new ProducerConfig(Brokers.Of(system))
            {
                Acks = Acks.All,
                EnableIdempotence = true,
                LingerMs = lingerMs,
            }
        ).SetLogHandler(static (_, _) => { });
        _producers = [.. Enumerable.Range(0, workload.Producers).Select(_ => builder.Build())];
        _consumer = new ConsumerBuilder<Ignore, byte[]>(
            new ConsumerConfig(Brokers.Of(system)) { GroupId = "unused", EnableAutoCommit = false }
        )
            .SetLogHandler(static (_, _) => { })
            .Build();
        _consumer.Assign(Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartitionOffset(topic.Name, p, 0)));
        _reader = new Thread(Receive) { IsBackground = true };
        _reader.Start();
    }

    public long Records { get; private set; }

    public Latencies Latencies => _latencies;

    public async Task DriveAsync(TimeSpan duration)
    {
        (Records, _latencies) = (0, new Latencies());
        Interlocked.Exchange(ref _outstanding, 1);
        var driver = new Thread(() => Drive(duration)) { IsBackground = true };
        driver.Start();
        await Task.Run(driver.Join);
        if (Interlocked.Decrement(ref _outstanding) > 0 && !await _caughtUp.WaitAsync(BacklogTimeout))
            _failure ??= $"The consumer did not get everything within {BacklogTimeout.TotalSeconds} s.";
        if (_failure is { } failure)
            throw new IOException(failure);
    }

    public Task<long> VerifyAsync() => ReadBack.RunAsync(_topic, _values, _sent);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _reader.Join();
        _consumer.Close();
        _consumer.Dispose();
        foreach (var producer in _producers)
            producer.Dispose();
        _stop.Dispose();
        _caughtUp.Dispose();
    }

    private void Drive(TimeSpan duration)
    {
        Native.SleepPrecisely();
        var start = Stopwatch.GetTimestamp();
        var interval = Stopwatch.Frequency / (double)_workload.RatePerSecond;
        var count = (long)(duration.TotalSeconds * _workload.RatePerSecond);
        for (long i = 0; i < count; i++)
        {
            var intended = start + (long)(i * interval);
            if (Stopwatch.GetTimestamp() < intended)
                Native.SleepUntil(intended);
            var partition = (int)(i % _topic.Partitions);
            var message = new Message<Null, byte[]> { Value = _values.NewBuffer() };
            RecordValues.Number(message.Value, _sent[partition]++, intended);
            Interlocked.Increment(ref _outstanding);
            _producers[partition % _producers.Length]
                .Produce(new TopicPartition(_topic.Name, partition), message, Reported);
            Records++;
        }

        if (_producers.Any(static producer => producer.Flush(BacklogTimeout) > 0))
            _failure ??= $"Not everything was acknowledged within {BacklogTimeout.TotalSeconds} s.";
    }

    private void Reported(DeliveryReport<Null, byte[]> report)
    {
        if (report.Error.IsError)
            _failure ??= report.Error.ToString();
    }

    private void Receive()
    {
        try
        {
            while (!_stop.IsCancellationRequested)
            {
                if (_consumer.Consume(_stop.Token) is not { Message: { } message, Partition: var partition })
                    continue;
                _latencies.RecordSince(RecordValues.IntendedOf(message.Value));
                if (!_values.Is(message.Value, _received[partition.Value]++))
                    _failure ??= $"The consumer got something else on partition {partition.Value}.";
                if (Interlocked.Decrement(ref _outstanding) == 0)
                    _caughtUp.Release();
            }
        }
        catch (OperationCanceledException)
        {
            // The run is over.
        }
    }
}
