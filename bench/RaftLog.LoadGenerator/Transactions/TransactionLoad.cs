using System.Diagnostics;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Transactions;

/// <summary>
/// Producers that each commit transactions sequentially. Latency runs from a transaction's first request to its commit
/// response.
/// </summary>
internal sealed class TransactionLoad(Workload workload, Topic topic) : ILoad
{
    internal const int RecordsOfTransaction = 10;
    private const int DecompressedBytesMax = 1 << 20;

    private readonly List<TransactionalProducer> _producers = [];

    public long Records => Latencies.Histogram.TotalCount * RecordsOfTransaction;

    public Latencies Latencies { get; private set; } = new();

    private int RecordsOfBatch => RecordsOfTransaction / topic.Partitions;

    public async Task DriveAsync(TimeSpan duration)
    {
        while (_producers.Count < workload.Producers)
        {
            _producers.Add(
                new TransactionalProducer($"{topic.Name}-{_producers.Count}", topic, workload, RecordsOfBatch)
            );
            _producers[^1].Initialize();
        }

        var clock = Stopwatch.StartNew();
        Latencies = new Latencies();
        foreach (
            var latencies in await Task.WhenAll(
                _producers.Select(producer => KafkaConnection.RunAsync(() => Work(producer)))
            )
        )
            Latencies.Add(latencies);
        return;

        Latencies Work(TransactionalProducer producer)
        {
            var latencies = new Latencies();
            while (clock.Elapsed < duration)
            {
                var began = Stopwatch.GetTimestamp();
                producer.Commit();
                latencies.RecordSince(began);
            }

            return latencies;
        }
    }

    /// <summary>
    /// Verifies that each partition has every producer's records once and in order, with a commit marker after each
    /// transaction.
    /// </summary>
    public async Task<long> VerifyAsync()
    {
        var values = new RecordValues(workload.RecordBytes);
        var places = _producers
            .Index()
            .SelectMany(static p => p.Item.ProducerIds.Select(id => (id, p.Index)))
            .ToDictionary();
        var (read, committed) = (
            new long[topic.Partitions, _producers.Count],
            new long[topic.Partitions, _producers.Count]
        );
        var commits = _producers.Sum(static producer => producer.Commits);
        await new FetchLoop(topic, Visit).RunAsync(
            from: null,
            [.. Enumerable.Repeat(commits * (RecordsOfBatch + 1), topic.Partitions)]
        );
        var found = committed.Cast<long>().Sum();
        return found == commits * RecordsOfTransaction
            ? found
            : throw new IOException($"{commits} transactions acknowledged, {found} committed records read back.");

        void Visit(int partition, ReadOnlySpan<byte> batch)
        {
            var header = new RecordBatchHeader(batch);
            var place = places[header.ProducerId];
            if (ControlBatch.TryRead(batch, out var marker))
            {
                if (marker.Type != ControlRecordType.Commit)
                    throw new IOException($"Partition {partition} has an abort at {header.BaseOffset}.");
                committed[partition, place] = read[partition, place];
                return;
            }

            using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
            for (var records = reader.Records; records.MoveNext(); )
            {
                if (!values.Is(records.Current.Value.Span, read[partition, place]++))
                    throw new IOException(
                        $"The batch at {header.BaseOffset} of partition {partition} is not its producer's next."
                    );
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (var producer in _producers)
            producer.Dispose();
        return ValueTask.CompletedTask;
    }
}
