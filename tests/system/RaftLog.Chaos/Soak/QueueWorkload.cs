using System.Buffers.Binary;
using RaftLog.Chaos.Queues;
using RaftLog.Client;

namespace RaftLog.Chaos.Soak;

/// <summary>Jobs with a validated schema id go to a queue. Some are delayed, and some always fail.</summary>
internal sealed class QueueWorkload(SoakCluster cluster) : Workload("every job is processed, or becomes a dead letter")
{
    private const int JobsPerStep = 10;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(2);

    private readonly TestQueue _queue = new(cluster.Client, "jobs");
    private readonly SortedSet<int> _unfinished = [];
    private readonly byte[] _value = [0, 0, 0, 0, 0, .. "42"u8];
    private int _sent;

    internal override long Sent => Volatile.Read(ref _sent);

    internal override long Arrived
    {
        get
        {
            lock (_unfinished)
                return _unfinished.Count > 0 ? _unfinished.Min : _sent;
        }
    }

    internal override async Task StartAsync()
    {
        var schemaId = await cluster.RegisterSchemaAsync($"{_queue.Name}-value");
        BinaryPrimitives.WriteInt32BigEndian(_value.AsSpan(1), schemaId);
        await _queue.CreateDeadLettersAsync();
        await _queue.CreateAsync(partitions: 2, ("raftlog.value.schema.validation", "true"));
        RunWriter(ProduceAsync);
        RunReader(WorkAsync);
        RunReader(WorkAsync);
        RunReader(ReadDeadLettersAsync);
    }

    private async Task ProduceAsync(CancellationToken stop)
    {
        await using var producer = cluster.Client.CreateProducer<int, byte[]>();
        while (true)
        {
            await Polling.HoldAsync(Step, stop);
            var jobs = Enumerable.Range(_sent, JobsPerStep).ToList();
            lock (_unfinished)
            {
                _unfinished.UnionWith(jobs);
                _sent += JobsPerStep;
            }

            var delayed = new RecordOptions { Headers = [RecordHeaders.DeliverAt(DateTimeOffset.UtcNow + Delay)] };
            foreach (var job in jobs)
                await producer.EnqueueAsync(
                    _queue.Name,
                    job,
                    _value,
                    job == jobs[^1] ? delayed : new(),
                    CancellationToken.None
                );
            await producer.FlushAsync(CancellationToken.None);
        }
    }

    private async Task WorkAsync(CancellationToken stop)
    {
        await using var consumer = cluster.Client.CreateShareConsumer<int, byte[]>(
            new() { GroupId = _queue.Name, Topics = [_queue.Name] }
        );
        await consumer.RunAsync(
            (delivery, _) =>
            {
                if (QueueWorker.IsPoison(delivery.Record.Key))
                    throw new InvalidDataException("The job is poison.");
                Finish(delivery.Record.Key);
                return default;
            },
            stop
        );
    }

    /// <summary>Failovers can use up the attempts of any job.</summary>
    private async Task ReadDeadLettersAsync(CancellationToken stop)
    {
        await using var consumer = cluster.Client.CreateConsumer<int, byte[]>(
            new()
            {
                GroupId = "dead-letters",
                Topics = [_queue.DeadLetters],
                RetryIndefinitely = true,
            }
        );
        await foreach (var letter in consumer.ReadAsync(stop))
            Finish(letter.Key);
    }

    private void Finish(int job)
    {
        lock (_unfinished)
            _unfinished.Remove(job);
    }
}
