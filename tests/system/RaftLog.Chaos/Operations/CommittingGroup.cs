using Confluent.Kafka;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Operations;

/// <summary>A single-member consumer group that commits after each batch and retries on retriable errors.</summary>
internal sealed class CommittingGroup : IDisposable
{
    private const int BatchMax = 200;
    private static readonly TimeSpan PatienceMax = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan EndMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CloseMax = TimeSpan.FromSeconds(10);

    private readonly IConsumer<Ignore, byte[]> _consumer;
    private readonly Task _loop;
    private readonly Dictionary<int, long> _next = [];
    private readonly Dictionary<int, long> _committed = [];
    private volatile bool _isEnding;
    private int _commits;
    private int _gaps;
    private int _forgotten;

    internal CommittingGroup(string bootstrap, string topic, IReadOnlyDictionary<string, string>? login = null)
    {
        _consumer = new ConsumerBuilder<Ignore, byte[]>(
            new ConsumerConfig(new Dictionary<string, string>(login ?? new Dictionary<string, string>()))
            {
                BootstrapServers = bootstrap,
                GroupId = ClusterLoad.GroupId,
                EnableAutoCommit = false,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                ReconnectBackoffMaxMs = 200,
            }
        ).SetLogHandler(static (_, _) => { }).Build();
        _consumer.Subscribe(topic);
        _loop = DedicatedThread.Run(Run);
    }

    /// <summary>The number of acknowledged commits.</summary>
    internal int Commits => Volatile.Read(ref _commits);

    /// <summary>The number of times that the consumer skipped offsets.</summary>
    internal int Gaps => Volatile.Read(ref _gaps);

    /// <summary>The number of records redelivered after their offsets were committed.</summary>
    internal int Forgotten => Volatile.Read(ref _forgotten);

    /// <summary>Consumes to the end, commits, and leaves the group. Rethrows unrecoverable client errors.</summary>
    internal async Task<Dictionary<int, long>> EndAsync()
    {
        _isEnding = true;
        await _loop;
        return _next;
    }

    public void Dispose()
    {
        _isEnding = true;

        // The consumer must not be disposed while its thread is still using it.
        if (Task.WaitAny([_loop], CloseMax) == 0)
            _consumer.Dispose();
    }

    private void Run()
    {
        while (true)
        {
            var read = 0;
            while (read < BatchMax && Consume(read == 0 && _isEnding ? EndMax : PauseMax) is { } record)
            {
                read++;
                Note(record.Partition.Value, record.Offset.Value);
            }

            if (read == 0 && _isEnding)
                break;
            if (read > 0)
                Commit();
        }

        _consumer.Close();
    }

    private ConsumeResult<Ignore, byte[]>? Consume(TimeSpan atMost)
    {
        try
        {
            return _consumer.Consume(atMost);
        }
        catch (ConsumeException e) when (!e.Error.IsFatal)
        {
            return null; // the client retries automatically; a skipped record counts as a gap
        }
    }

    /// <summary>
    /// Checks a delivered offset. The topic has no transaction markers or deleted records, so gaps are errors. Only
    /// uncommitted records may be redelivered.
    /// </summary>
    private void Note(int partition, long offset)
    {
        if (offset < _committed.GetValueOrDefault(partition))
            Interlocked.Increment(ref _forgotten);
        if (offset > _next.GetValueOrDefault(partition))
            Interlocked.Increment(ref _gaps);
        _next[partition] = offset + 1;
    }

    private void Commit()
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        while (true)
        {
            try
            {
                // After a rebalance, only partitions that have delivered records have an offset to commit.
                foreach (var committed in _consumer.Commit().Where(static c => c.Offset.Value >= 0))
                    _committed[committed.Partition.Value] = committed.Offset.Value;
                Interlocked.Increment(ref _commits);
                return;
            }
            catch (KafkaException e) when (!e.Error.IsFatal && clock.Elapsed < PatienceMax)
            {
                // The coordinator is changing, or the group is rebalancing. After a rebalance, the next commit covers
                // these offsets.
                if (
                    e.Error.Code
                    is ErrorCode.RebalanceInProgress
                        or ErrorCode.IllegalGeneration
                        or ErrorCode.UnknownMemberId
                        or ErrorCode.Local_NoOffset
                )
                    return;
                Polling.Rest(TimeSpan.FromMilliseconds(50));
            }
        }
    }
}
