using System.Diagnostics;
using Confluent.Kafka;
using RaftLog.Chaos.Groups;

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Runs this program as a <see cref="Worker"/> with Confluent.Kafka, which uses transaction protocol version 1.
/// </summary>
internal sealed class ConfluentWorker : IDisposable
{
    internal const string Mode = "worker";
    private const int BatchMax = 2000;
    private const int AbortEvery = 5;
    private static readonly TimeSpan PollMax = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CallMax = TimeSpan.FromSeconds(10);

    private readonly List<TopicPartitionOffset> _batch = [];
    private readonly IProducer<string, string> _producer;
    private readonly IConsumer<Ignore, Ignore> _consumer;
    private readonly string _group;
    private IConsumerGroupMetadata? _generation;
    private long _stuckAtMs = long.MaxValue;

    private ConfluentWorker(string bootstrap, string group, string name)
    {
        _group = group;
        var writing = new ProducerConfig(ShortTimeoutConfig(bootstrap))
        {
            TransactionalId = name,
            TransactionTimeoutMs = Pipeline.TimeoutMs,
        };
        var reading = new ConsumerConfig(ShortTimeoutConfig(bootstrap))
        {
            GroupId = group,
            GroupInstanceId = name,
            PartitionAssignmentStrategy = PartitionAssignmentStrategy.Range,
            SessionTimeoutMs = Pipeline.TimeoutMs,
            HeartbeatIntervalMs = 200,
            IsolationLevel = IsolationLevel.ReadCommitted,
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchErrorBackoffMs = 50,
        };
        _producer = new ProducerBuilder<string, string>(writing).Build();
        _consumer = new ConsumerBuilder<Ignore, Ignore>(reading)
            .SetPartitionsAssignedHandler(
                (consumer, _) =>
                {
                    _generation = consumer.ConsumerGroupMetadata;
                }
            )
            .SetPartitionsRevokedHandler((_, _) => _batch.Clear())
            .SetPartitionsLostHandler((_, _) => _batch.Clear())
            .SetErrorHandler(
                static (_, error) =>
                {
                    if (
                        error.IsFatal
                        || error.Reason.StartsWith(ConfluentMemberHost.NoOffsets, StringComparison.Ordinal)
                    )
                        throw new KafkaException(error);
                }
            )
            .Build();
    }

    /// <summary>
    /// After a lost connection, a librdkafka call may hang indefinitely despite its timeout. Such clients are
    /// abandoned, and their successors fence them.
    /// </summary>
    private bool IsStuck => Environment.TickCount64 > Volatile.Read(ref _stuckAtMs);

    /// <summary>Settings that make a client recover quickly after a broker outage.</summary>
    internal static ClientConfig ShortTimeoutConfig(string bootstrap) =>
        new()
        {
            BootstrapServers = bootstrap,
            ReconnectBackoffMs = 50,
            ReconnectBackoffMaxMs = 300,
            RetryBackoffMs = 50,
            RetryBackoffMaxMs = 200,
        };

    internal static int Run(string[] arguments)
    {
        if (arguments is not [var bootstrap, var group, var name, var life])
            return 2;
        new Thread(static () =>
        {
            Console.In.ReadToEnd();
            Process.GetCurrentProcess().Kill();
        }).Start();
        for (var start = 0; ; start++)
        {
            var (worker, prefix) = (new ConfluentWorker(bootstrap, group, name), $"{name}.{life}.{start}");
            var work = new Thread(() => worker.WorkUntilFailure(prefix));
            work.Start();
            Polling.Until(() => !work.IsAlive || worker.IsStuck, TimeSpan.MaxValue);
            if (work.IsAlive)
                Console.WriteLine("R Stuck");
        }
    }

    public void Dispose()
    {
        _producer.Dispose();
        _consumer.Dispose();
    }

    private void WorkUntilFailure(string prefix)
    {
        try
        {
            Work(prefix);
        }
        catch (KafkaException e)
        {
            Console.WriteLine($"R {e.Error.Code} {e.Message}");
            Dispose();
        }
    }

    private void Allow(TimeSpan time) =>
        Volatile.Write(ref _stuckAtMs, Environment.TickCount64 + (long)time.TotalMilliseconds);

    private void Work(string prefix)
    {
        Allow(2 * CallMax);
        _producer.InitTransactions(CallMax);
        _consumer.Subscribe(Pipeline.Input);
        for (var number = 1; ; number++)
        {
            Allow(TimeSpan.FromMilliseconds(2 * Pipeline.TimeoutMs));

            // Poll even when the batch is full: only polling reports revoked partitions.
            while (_consumer.Consume(_batch.Count == 0 ? PollMax : TimeSpan.Zero) is { } record)
            {
                _batch.Add(record.TopicPartitionOffset);
                if (_batch.Count >= BatchMax)
                    break;
            }

            if (_batch.Count > 0)
                Transact($"{prefix}.{number}", commits: number % AbortEvery != 0);
        }
    }

    /// <summary>Runs one transaction. An aborted batch is kept for the next transaction.</summary>
    private void Transact(string transaction, bool commits)
    {
        _producer.BeginTransaction();
        Console.WriteLine($"B {transaction} {_batch.Count * Pipeline.Outputs.Count}");
        try
        {
            Write(transaction);
            Console.WriteLine($"W {transaction}");
            Polling.Rest(TimeSpan.FromMilliseconds(Pipeline.HoldMs));
            if (commits)
            {
                Console.WriteLine($"C {transaction}");
                _producer.CommitTransaction(CallMax);
                Console.WriteLine($"K {transaction}");
                _batch.Clear();
                return;
            }
        }
        catch (KafkaTxnRequiresAbortException e)
        {
            Console.Error.WriteLine(e.Message);
        }

        _producer.AbortTransaction(CallMax);
        Console.WriteLine($"A {transaction}");
    }

    private void Write(string transaction)
    {
        foreach (var input in _batch)
        {
            var result = new Message<string, string>
            {
                Key = $"{_group} {input.Partition.Value} {input.Offset.Value}",
                Value = transaction,
            };
            foreach (var topic in Pipeline.Outputs)
                _producer.Produce(new TopicPartition(topic, (int)(input.Offset.Value % Pipeline.Partitions)), result);
        }

        _producer.Flush(CallMax);
        var positions = _batch
            .GroupBy(static input => input.TopicPartition)
            .Select(static read => new TopicPartitionOffset(read.Key, read.Last().Offset + 1));
        _producer.SendOffsetsToTransaction(positions, _generation, CallMax);
    }
}
