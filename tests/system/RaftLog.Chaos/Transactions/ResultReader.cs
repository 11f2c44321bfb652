using System.Collections.Concurrent;
using Confluent.Kafka;

namespace RaftLog.Chaos.Transactions;

/// <summary>Reads the outputs from their beginning with <c>read_committed</c>, until it is disposed of.</summary>
internal sealed class ResultReader : IAsyncDisposable
{
    private static readonly TimeSpan PollMax = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<Result> _results = new();
    private readonly ConcurrentDictionary<
        (string Group, int InputPartition, string Topic, int Partition),
        long
    > _routes = new();
    private readonly ConcurrentDictionary<TopicPartition, long> _ends = new();
    private readonly Task _loop;
    private volatile bool _isEnding;

    internal ResultReader(string bootstrap) => _loop = DedicatedThread.Run(() => Read(bootstrap));

    internal IReadOnlyCollection<Result> Results => _results;

    /// <summary>True when every route of a group has delivered a result at or beyond this input offset.</summary>
    internal bool HasPassed(string group, long inputOffset) =>
        _routes.Count(route => route.Key.Group == group && route.Value >= inputOffset)
        == Pipeline.Partitions * Pipeline.Outputs.Count * Pipeline.Partitions;

    /// <summary>True when the reader has reached these end offsets on all partitions of a topic.</summary>
    internal bool HasReached(string topic, IEnumerable<long> ends) =>
        ends.Index().All(end => _ends.GetValueOrDefault(new TopicPartition(topic, end.Index)) >= end.Item);

    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        await _loop;
    }

    private void Read(string bootstrap)
    {
        var config = new ConsumerConfig(ConfluentWorker.ShortTimeoutConfig(bootstrap))
        {
            GroupId = "unused",
            IsolationLevel = IsolationLevel.ReadCommitted,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Error,
            FetchErrorBackoffMs = 50,
            FetchWaitMaxMs = 100,
            CheckCrcs = true,
        };
        using var consumer = new ConsumerBuilder<string, string>(config).SetLogHandler(static (_, _) => { }).Build();
        consumer.Assign(
            Pipeline.Outputs.SelectMany(static topic =>
                Enumerable.Range(0, Pipeline.Partitions).Select(p => new TopicPartitionOffset(topic, p, 0))
            )
        );
        while (!_isEnding)
        {
            if (consumer.Consume(PollMax) is not { } record)
                continue;
            if (record.IsPartitionEOF)
            {
                _ends[record.TopicPartition] = record.Offset;
                continue;
            }

            var result = Result.Of(record);
            _results.Enqueue(result);
            _routes[result.Route] = result.InputOffset;
        }
    }
}
