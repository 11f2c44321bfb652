using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Confluent.Kafka;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Idempotent producers, consumers and an end offset observer on all partitions of one topic. They keep running through
/// every fault and record their operations and results in a history.
/// </summary>
internal sealed class ClusterLoad : IElectionLoad
{
    /// <summary>
    /// The consumers' group id. They do not join the group, but still send FindCoordinator, which requires an ACL.
    /// </summary>
    internal const string GroupId = "billing";

    private const int LeadMax = 400;
    private static readonly TimeSpan StuckMax = TimeSpan.FromSeconds(90);

    /// <summary>
    /// Clients that stay open until the process exits. After thousands of lost connections, closing a client may crash
    /// librdkafka before the run reports its result. Closing may also hang if a broker disappears from the metadata
    /// while a consumer queries it for a leader epoch (librdkafka issue 5476).
    /// </summary>
    private static readonly ConcurrentBag<IDisposable> LeftOpen = [];

    private readonly Dictionary<string, string> _clients;
    private readonly string _topic;
    private readonly int _partitions;
    private readonly int _recordsPerSecond;
    private readonly int _paddingBytes;
    private readonly List<IProducer<Null, string>> _producers = [];
    private readonly List<Task> _tasks = [];
    private readonly TextWriter _log;
    private readonly CancellationTokenSource _stopSending = new();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly int[] _requestsInFlight;
    private readonly SemaphoreSlim[] _leads;
    private long _nextNumber;
    private long _acknowledged;
    private int _clientErrors;
    private volatile bool _isPaused;

    /// <param name="bootstrap">The bootstrap addresses of all brokers.</param>
    /// <param name="topic">A topic that exists.</param>
    /// <param name="partitions">The topic's partition count.</param>
    /// <param name="producers">The producer count; each producer sends to all partitions.</param>
    /// <param name="recordsPerSecond">The combined target rate of all producers.</param>
    /// <param name="logFile">The client library's log file, or null.</param>
    /// <param name="login">librdkafka's authentication settings; null for no authentication.</param>
    /// <param name="paddingBytes">Added to each value, which otherwise has about 100 bytes.</param>
    internal ClusterLoad(
        string bootstrap,
        string topic,
        int partitions,
        int producers,
        int recordsPerSecond,
        string? logFile = null,
        IReadOnlyDictionary<string, string>? login = null,
        int paddingBytes = 0
    )
    {
        _log = logFile is null
            ? TextWriter.Null
            : TextWriter.Synchronized(new StreamWriter(logFile) { AutoFlush = true });
        (_topic, _partitions, _recordsPerSecond, _paddingBytes) = (topic, partitions, recordsPerSecond, paddingBytes);
        _clients = new Dictionary<string, string>(login ?? new Dictionary<string, string>())
        {
            ["bootstrap.servers"] = bootstrap,
        };
        _requestsInFlight = new int[producers];
        _leads = [.. Enumerable.Range(0, producers).Select(_ => new SemaphoreSlim(LeadMax))];
        Gaps = new PartitionGaps(partitions);
        for (var i = 0; i < producers; i++)
        {
            var index = i;
            _producers.Add(CreateProducer(index));
            Run(() => Send(index));
        }

        for (var i = 1; i <= 2; i++)
        {
            var consumer = i;
            Run(() => Read(consumer));
        }

        // The observers cannot authenticate.
        if (login is not null)
            return;
        var observer = new EndOffsetObserver(topic, partitions, History);
        _tasks.AddRange(
            bootstrap.Split(',').Select((broker, i) => observer.RunAsync(broker, i + 1, _stopReading.Token))
        );
    }

    /// <inheritdoc/>
    public History History { get; } = new();

    /// <inheritdoc/>
    public PartitionGaps Gaps { get; }

    internal long Acknowledged => Interlocked.Read(ref _acknowledged);

    internal int RequestsInFlight => _requestsInFlight.Sum();

    /// <inheritdoc/>
    public int ClientErrors => Volatile.Read(ref _clientErrors);

    /// <inheritdoc/>
    public async Task StopAsync()
    {
        await _stopSending.CancelAsync();
        await Task.WhenAll(_tasks.Take(_producers.Count));
        foreach (var producer in _producers)
            producer.Flush(StuckMax);
        await _stopReading.CancelAsync();
        await Task.WhenAll(_tasks);
    }

    /// <summary>Stops or resumes sending new records.</summary>
    internal void SetPaused(bool isPaused) => _isPaused = isPaused;

    /// <summary>Stops all clients immediately; the outcome of in-flight records remains unknown.</summary>
    internal void Abandon()
    {
        _stopSending.Cancel();
        _stopReading.Cancel();
        Task.WaitAll([.. _tasks], StuckMax);
        foreach (var producer in _producers)
            producer.Dispose();
        _producers.Clear();
    }

    /// <inheritdoc/>
    public void ReadFinally() => FinalReading.Read(CreateConsumer, _topic, _partitions, History, _paddingBytes);

    public void Dispose()
    {
        _stopSending.Cancel();
        _stopReading.Cancel();
        foreach (var producer in _producers)
            producer.Dispose();
    }

    private void Run(Action loop) => _tasks.Add(DedicatedThread.Run(loop));

    private IProducer<Null, string> CreateProducer(int index) =>
        new ProducerBuilder<Null, string>(
            new ProducerConfig(new Dictionary<string, string>(_clients))
            {
                EnableIdempotence = true,
                Acks = Acks.All,
                LingerMs = 0,
                BatchNumMessages = 20,
                MaxInFlight = 5,
                ReconnectBackoffMs = 10,
                ReconnectBackoffMaxMs = 100,
                RetryBackoffMs = 20,
                RetryBackoffMaxMs = 100,
                TopicMetadataRefreshFastIntervalMs = 50,
                MessageTimeoutMs = 120_000,
                StatisticsIntervalMs = 20,
                Debug = "eos",
            }
        )
            .SetStatisticsHandler((_, json) => Volatile.Write(ref _requestsInFlight[index], InFlightIn(json)))
            .SetErrorHandler(
                (_, error) =>
                {
                    if (error.IsFatal)
                        Complain($"fatal producer error: {error}");
                }
            )
            .SetLogHandler(
                (_, line) =>
                    _log.WriteLine(
                        string.Create(
                            System.Globalization.CultureInfo.InvariantCulture,
                            $"{DateTime.UtcNow:HH:mm:ss.fff} {line.Name} {line.Facility}: {line.Message}"
                        )
                    )
            )
            .Build();

    private IConsumer<Ignore, byte[]> CreateConsumer() => new ConsumerBuilder<Ignore, byte[]>(
            new ConsumerConfig(new Dictionary<string, string>(_clients))
            {
                GroupId = GroupId,
                EnableAutoCommit = false,
                EnablePartitionEof = true,
                AutoOffsetReset = AutoOffsetReset.Error,
                FetchWaitMaxMs = 100,
                ReconnectBackoffMs = 10,
                ReconnectBackoffMaxMs = 100,
                TopicMetadataRefreshFastIntervalMs = 50,
            }
        ).SetLogHandler((_, _) => { }).Build();

    private void Send(int index)
    {
        var lead = _leads[index];
        var clock = Stopwatch.StartNew();
        var perSecond = Math.Max(1, _recordsPerSecond / _requestsInFlight.Length);
        for (long sent = 0; !_stopSending.IsCancellationRequested; sent++)
        {
            if (_isPaused)
                Polling.Until(() => !_isPaused || _stopSending.IsCancellationRequested, TimeSpan.MaxValue);

            // Sends at a fixed rate, without catching up on the backlog from an outage.
            Polling.Pace(clock, sent, perSecond);
            sent = Math.Max(sent, (long)(clock.Elapsed.TotalSeconds * perSecond) - perSecond);
            if (!TryLead(lead))
                return;
            SendOne(index, (int)((sent + index) % _partitions), lead);
        }
    }

    /// <summary>
    /// Limits unacknowledged records, so that a fault hits in-flight requests rather than a long client queue. Returns
    /// false once sending has stopped.
    /// </summary>
    private bool TryLead(SemaphoreSlim lead)
    {
        try
        {
            if (lead.Wait(StuckMax, _stopSending.Token))
                return true;

            // The exception surfaces only in StopAsync, which a failed run may never reach.
            var problem = $"a producer of {_topic} gave up: nothing was acknowledged for {StuckMax.TotalSeconds} s";
            Complain(problem);
            throw new TimeoutException(problem);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private void SendOne(int index, int partition, SemaphoreSlim lead)
    {
        var number = Interlocked.Increment(ref _nextNumber) - 1;
        History.Record(HistoryEvent.Sent(index, partition, number));
        _producers[index]
            .Produce(
                new TopicPartition(_topic, partition),
                new Message<Null, string> { Value = RecordValue.Of(number, _paddingBytes) },
                report =>
                {
                    Report(index, partition, number, report);
                    lead.Release();
                }
            );
    }

    private void Report(int index, int partition, long number, DeliveryReport<Null, string> report)
    {
        if (report.Error.IsError)
        {
            Complain($"record {number} failed: {report.Error}");
            History.Record(
                report.Status == PersistenceStatus.NotPersisted
                    ? HistoryEvent.Failed(index, partition, number)
                    : HistoryEvent.Unknown(index, partition, number)
            );
            return;
        }

        History.Record(HistoryEvent.Acknowledged(index, partition, number, Math.Max(report.Offset.Value, -1)));
        Gaps.OnAcknowledged(partition);
        Interlocked.Increment(ref _acknowledged);
    }

    private void Read(int number)
    {
        var consumer = CreateConsumer();
        LeftOpen.Add(consumer);
        consumer.Assign(Enumerable.Range(0, _partitions).Select(p => new TopicPartitionOffset(_topic, p, 0)));
        for (var partition = 0; partition < _partitions; partition++)
            History.Record(HistoryEvent.Positioned(number, partition, 0));
        while (!_stopReading.IsCancellationRequested)
        {
            try
            {
                var result = consumer.Consume(TimeSpan.FromMilliseconds(100));
                if (result is null || result.IsPartitionEOF)
                    continue;
                History.Record(
                    HistoryEvent.Read(
                        number,
                        result.Partition.Value,
                        result.Offset.Value,
                        RecordValue.NumberIn(result.Message.Value, _paddingBytes),
                        FinalReading.EpochOf(result)
                    )
                );
            }
            catch (ConsumeException e)
            {
                if (
                    e.Error.Code
                    is ErrorCode.Local_AutoOffsetReset
                        or ErrorCode.OffsetOutOfRange
                        or ErrorCode.Local_BadMsg
                )
                    Complain($"consumer {number}: {e.Error}");
            }
        }
    }

    private void Complain(string what)
    {
        if (Interlocked.Increment(ref _clientErrors) <= 10)
            Console.WriteLine($"  {what}");
    }

    private static int InFlightIn(string statistics)
    {
        using var document = JsonDocument.Parse(statistics);
        return document
            .RootElement.GetProperty("brokers")
            .EnumerateObject()
            .Sum(b => b.Value.GetProperty("waitresp_cnt").GetInt32());
    }
}
