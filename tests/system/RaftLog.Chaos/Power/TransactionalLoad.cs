using Confluent.Kafka;
using RaftLog.Chaos.Transactions;

namespace RaftLog.Chaos.Power;

/// <summary>
/// A transactional producer that writes to all partitions of some topics, and aborts every fifth transaction.
/// </summary>
internal sealed class TransactionalLoad : IDisposable
{
    private const int AbortEvery = 5;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CallMax = TimeSpan.FromSeconds(60);

    private readonly string _bootstrap;
    private readonly List<TopicPartition> _partitions;
    private readonly Task _sending;
    private volatile bool _isStopping;
    private volatile bool _isPaused;
    private int _commits;

    internal TransactionalLoad(string bootstrap, IEnumerable<string> topics, int partitions)
    {
        _bootstrap = bootstrap;
        _partitions =
        [
            .. topics.SelectMany(topic => Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p))),
        ];
        _sending = DedicatedThread.Run(Send);
    }

    /// <summary>Read it only after <see cref="StopAsync"/>.</summary>
    internal TransactionLedger Ledger { get; } = new();

    internal int Commits => Volatile.Read(ref _commits);

    /// <summary>Stops or resumes beginning new transactions.</summary>
    internal void SetPaused(bool isPaused) => _isPaused = isPaused;

    /// <summary>Ends the load after the next commit, so that no transaction stays open.</summary>
    internal Task StopAsync()
    {
        _isStopping = true;
        return _sending.WaitAsync(CallMax);
    }

    /// <summary>Reads all partitions with read_committed.</summary>
    internal Dictionary<string, List<(string Key, string Value)>> ReadFinally()
    {
        using var consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig(ConfluentWorker.ShortTimeoutConfig(_bootstrap))
            {
                GroupId = "judge",
                EnableAutoCommit = false,
                EnablePartitionEof = true,
                FetchWaitMaxMs = 50,
                IsolationLevel = IsolationLevel.ReadCommitted,
            }
        ).SetLogHandler((_, _) => { }).Build();
        return _partitions.ToDictionary(static p => $"{p.Topic}-{p.Partition.Value}", Read);

        List<(string, string)> Read(TopicPartition partition)
        {
            List<(string, string)> records = [];
            consumer.Assign(new TopicPartitionOffset(partition, Offset.Beginning));
            while (true)
            {
                var result = consumer.Consume(CallMax) ?? throw new TimeoutException($"{partition} cannot be read.");
                if (result.IsPartitionEOF)
                    return records;
                records.Add((result.Message.Key, result.Message.Value));
            }
        }
    }

    public void Dispose() => _isStopping = true;

    private void Send()
    {
        while (true)
        {
            using var producer = new ProducerBuilder<string, string>(
                new ProducerConfig(ConfluentWorker.ShortTimeoutConfig(_bootstrap))
                {
                    TransactionalId = "power-cuts",
                    TopicMetadataRefreshFastIntervalMs = 50,
                    LingerMs = 0,
                }
            ).SetLogHandler((_, _) => { }).Build();
            try
            {
                producer.InitTransactions(CallMax);
                while (!Transact(producer) || !_isStopping)
                {
                    Polling.Rest(Interval);
                    Polling.Until(() => !_isPaused || _isStopping, TimeSpan.MaxValue);
                }

                // A commit returns before its markers are written, and the next transaction waits for them.
                producer.BeginTransaction();
                producer.Produce(_partitions[0], new() { Key = "aborted", Value = "" });
                producer.Flush(CallMax);
                producer.AbortTransaction(CallMax);
                return;
            }
            catch (KafkaException e)
            {
                // The next producer ends the open transaction.
                Console.WriteLine($"  restarting the transactional producer: {e.Message}");
            }
        }
    }

    /// <summary>Runs one transaction, and returns true if it committed.</summary>
    private bool Transact(IProducer<string, string> producer)
    {
        var number = Ledger.Begin();
        producer.BeginTransaction();
        foreach (var partition in _partitions)
        {
            producer.Produce(partition, new() { Key = $"{number}", Value = $"{number}" });
            producer.Produce(partition, new() { Key = TransactionLedger.SharedKey, Value = $"{number}" });
        }

        if (number % AbortEvery == 0)
        {
            producer.Flush(CallMax);
            producer.AbortTransaction(CallMax);
            return false;
        }

        Ledger.Committing();
        producer.CommitTransaction(CallMax);
        Ledger.Committed();
        Interlocked.Increment(ref _commits);
        return true;
    }
}
