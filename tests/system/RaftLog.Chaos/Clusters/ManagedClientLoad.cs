using System.Diagnostics;
using Confluent.Kafka;
using RaftLog.Chaos.Histories;
using RaftLog.Client;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// RaftLog.Client producers and a consumer group on all partitions of one topic. Failures are not handled: any error
/// that reaches the application counts as a client error.
/// </summary>
internal sealed class ManagedClientLoad : IElectionLoad
{
    private const int Producers = 4;
    private const int Members = 2;
    private const int LeadMax = 400;
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PaceStep = TimeSpan.FromMilliseconds(5);

    private readonly RaftLogClient _client;
    private readonly string _bootstrap;
    private readonly string _topic;
    private readonly int _partitions;
    private readonly int _recordsPerSecond;
    private readonly CancellationTokenSource _stopSending = new();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly List<Task> _sending;
    private readonly List<Task> _reading;
    private readonly OffsetTally _tally;
    private long _nextNumber;
    private int _clientErrors;

    /// <param name="bootstrap">The bootstrap addresses of all brokers.</param>
    /// <param name="topic">A topic that exists.</param>
    /// <param name="partitions">The topic's partition count.</param>
    /// <param name="recordsPerSecond">The combined target rate of all producers.</param>
    internal ManagedClientLoad(string bootstrap, string topic, int partitions, int recordsPerSecond)
    {
        (_bootstrap, _topic, _partitions, _recordsPerSecond) = (bootstrap, topic, partitions, recordsPerSecond);
        _client = new RaftLogClient(bootstrap);
        _tally = new OffsetTally(partitions);
        Gaps = new PartitionGaps(partitions);
        _sending = [.. Enumerable.Range(0, Producers).Select(i => Task.Run(() => SendAsync(i)))];
        _reading = [.. Enumerable.Range(0, Members).Select(i => Task.Run(() => ReadAsync(i)))];
    }

    /// <inheritdoc/>
    public History History { get; } = new();

    /// <inheritdoc/>
    public PartitionGaps Gaps { get; }

    /// <inheritdoc/>
    public int ClientErrors => Volatile.Read(ref _clientErrors);

    /// <inheritdoc/>
    public async Task StopAsync()
    {
        await _stopSending.CancelAsync();
        await Task.WhenAll(_sending);
        if (!Polling.Until(() => _tally.Unread == 0, CatchUpMax))
            Complain($"the group has not read {_tally.Unread} records that are acknowledged");
        await _stopReading.CancelAsync();
        await Task.WhenAll(_reading);
        Console.WriteLine($"  the group read {_tally.Read} records, {_tally.Again} of them again");
    }

    /// <inheritdoc/>
    public void ReadFinally() => FinalReading.Read(() => new ConsumerBuilder<Ignore, byte[]>(
                    new ConsumerConfig
                    {
                        BootstrapServers = _bootstrap,
                        GroupId = "unused",
                        EnableAutoCommit = false,
                        EnablePartitionEof = true,
                        AutoOffsetReset = AutoOffsetReset.Error,
                    }
                ).SetLogHandler((_, _) => { }).Build(), _topic, _partitions, History);

    public void Dispose()
    {
        _stopSending.Cancel();
        _stopReading.Cancel();
        _client.DisposeAsync().AsTask().Wait(CatchUpMax);
    }

    private async Task SendAsync(int index)
    {
        await using var producer = _client.CreateProducer<string, string>(new() { BatchBytes = 2000 });
        using var lead = new SemaphoreSlim(LeadMax);
        using var pace = new PeriodicTimer(PaceStep);
        var reports = new List<Task>();
        var clock = Stopwatch.StartNew();
        for (long sent = 0; !_stopSending.IsCancellationRequested; sent++)
        {
            while (sent > clock.Elapsed.TotalSeconds * _recordsPerSecond / Producers)
                await pace.WaitForNextTickAsync();
            await lead.WaitAsync();
            var partition = (int)((sent + index) % _partitions);
            var number = Interlocked.Increment(ref _nextNumber) - 1;
            History.Record(HistoryEvent.Sent(index, partition, number));
            var delivery = await producer.EnqueueAsync(
                _topic,
                $"{number}",
                RecordValue.Of(number),
                new() { Partition = partition }
            );
            reports.RemoveAll(static report => report.IsCompletedSuccessfully);
            reports.Add(ReportAsync(index, partition, number, delivery, lead));
        }

        await Task.WhenAll(reports);
    }

    private async Task ReportAsync(int index, int partition, long number, Delivery delivery, SemaphoreSlim lead)
    {
        try
        {
            var written = await delivery;
            History.Record(HistoryEvent.Acknowledged(index, partition, number, written.Offset));
            _tally.Acknowledge(partition, written.Offset);
            Gaps.OnAcknowledged(partition);
        }
        catch (RaftLogException e)
        {
            Complain($"record {number} failed: {e.Message}");
            History.Record(HistoryEvent.Unknown(index, partition, number));
        }

        lead.Release();
    }

    private async Task ReadAsync(int member)
    {
        await using var consumer = _client.CreateConsumer<string, byte[]>(
            new()
            {
                GroupId = "elected",
                Topics = [_topic],
                OnPartitionsAssigned = (change, _) =>
                {
                    // The member resumes at or slightly before the previous owner's position.
                    foreach (var (_, partition) in change.Partitions)
                        History.Record(HistoryEvent.Positioned(member, partition, -1));
                    return ValueTask.CompletedTask;
                },
            }
        );
        try
        {
            await foreach (var record in consumer.ReadAsync(_stopReading.Token))
            {
                // The value is not null: the load has no tombstones.
                History.Record(
                    HistoryEvent.Read(member, record.Partition, record.Offset, RecordValue.NumberIn(record.Value!))
                );
                _tally.Consume(record.Partition, record.Offset);
            }
        }
        catch (OperationCanceledException) when (_stopReading.IsCancellationRequested)
        {
            // The consumer has read all records.
        }
        catch (RaftLogException e)
        {
            Complain($"member {member} ends: {e.Message}");
        }
    }

    private void Complain(string what)
    {
        if (Interlocked.Increment(ref _clientErrors) <= 10)
            Console.WriteLine($"  {what}");
    }
}
