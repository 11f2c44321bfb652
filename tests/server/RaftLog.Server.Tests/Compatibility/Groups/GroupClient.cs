using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Confluent.Kafka;

namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>A group member that consumes on a dedicated thread, commits its offsets, and records events.</summary>
internal sealed class GroupClient : IDisposable
{
    private readonly IConsumer<byte[]?, byte[]?> _consumer;
    private readonly Thread _thread;
    private readonly ConcurrentDictionary<TopicPartition, bool> _assigned = new();
    private volatile bool _isStopping;
    private bool _leaves = true;
    private Exception? _failure;

    internal GroupClient(string bootstrap, string group, string topic, Action<ConsumerConfig>? configure = null)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            SessionTimeoutMs = 6000,
            HeartbeatIntervalMs = 500,
            FetchWaitMaxMs = 50,
        };
        configure?.Invoke(config);
        IsCooperative = config.PartitionAssignmentStrategy == PartitionAssignmentStrategy.CooperativeSticky;
        _consumer = new ConsumerBuilder<byte[]?, byte[]?>(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, error) => Errors.Enqueue(error))
            .SetPartitionsAssignedHandler(
                (_, added) =>
                {
                    // Increment first: tests wait for the partitions and then read the count.
                    Interlocked.Increment(ref _assignments);
                    foreach (var partition in added)
                        _assigned[partition] = true;
                }
            )
            .SetPartitionsRevokedHandler((_, gone) => Forget(gone.Select(static row => row.TopicPartition)))
            .SetPartitionsLostHandler((_, gone) => Forget(gone.Select(static row => row.TopicPartition)))
            .Build();
        _consumer.Subscribe(topic);
        _thread = new Thread(Run) { IsBackground = true };
        _thread.Start();
    }

    private int _assignments;

    internal bool IsCooperative { get; }

    /// <summary>How often partitions were assigned.</summary>
    internal int Assignments => Volatile.Read(ref _assignments);

    internal string MemberId => _consumer.MemberId;

    /// <summary>The member's state, for failure messages.</summary>
    internal string Report =>
        $"{MemberId}: [{string.Join(',', Assigned.Select(static row => row.Partition.Value).Order())}] read {Read.Count} failed {Failure?.Message} errors {string.Join(';', Errors.Select(static error => error.Reason))}";

    /// <summary>The current assignment.</summary>
    internal IReadOnlyCollection<TopicPartition> Assigned => [.. _assigned.Keys];

    /// <summary>Every record read, in order.</summary>
    internal ConcurrentQueue<(TopicPartitionOffset At, string Value)> Read { get; } = new();

    internal ConcurrentQueue<Error> Errors { get; } = new();

    /// <summary>The exception that ended the thread, if any.</summary>
    internal Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>
    /// Switches a classic config to the consumer protocol (KIP-848), where the broker sets the timeouts.
    /// </summary>
    internal static void ByConsumerProtocol(ConsumerConfig config)
    {
        config.GroupProtocol = GroupProtocol.Consumer;
        (config.SessionTimeoutMs, config.HeartbeatIntervalMs) = (null, null);
    }

    /// <summary>Stops without leaving the group, like a killed process.</summary>
    internal void Kill() => Kill(static _ => { });

    public void Dispose()
    {
        if (!_leaves)
            return;
        Kill(static consumer => consumer.Close());
    }

    /// <summary>Waits until a condition holds, and fails on timeout.</summary>
    /// <param name="what">A description of the condition.</param>
    /// <param name="holds">The condition.</param>
    /// <param name="seconds">The timeout.</param>
    /// <param name="instead">Describes the actual state after a timeout.</param>
    internal static async Task UntilAsync(string what, Func<bool> holds, int seconds = 30, Func<string>? instead = null)
    {
        // The client does not signal state changes, so poll with a timeout.
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!holds())
        {
            if (clock.Elapsed > TimeSpan.FromSeconds(seconds))
                Assert.Fail($"In {seconds} s: {what}. {instead?.Invoke()}");
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Writes numbered records over the topic's partitions.</summary>
    internal static async Task ProduceAsync(string bootstrap, string topic, int partitions, int from, int count)
    {
        using var producer = Client.Producer(bootstrap);
        var sent = Enumerable
            .Range(from, count)
            .Select(number =>
                producer.ProduceAsync(
                    new TopicPartition(topic, number % partitions),
                    new Message<byte[]?, byte[]?>
                    {
                        Value = Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture)),
                    }
                )
            );
        await Task.WhenAll(sent);
    }

    private void Kill(Action<IConsumer<byte[]?, byte[]?>> farewell)
    {
        _leaves = false;
        _isStopping = true;
        _thread.Join();
        try
        {
            farewell(_consumer);
        }
        catch (KafkaException e) when (e.Error.IsFatal)
        {
            // Fenced: the consumer is no longer a member.
        }

        _consumer.Dispose();
    }

    private void Forget(IEnumerable<TopicPartition> gone)
    {
        foreach (var partition in gone)
            _assigned.TryRemove(partition, out _);
    }

    private void Run()
    {
        try
        {
            while (!_isStopping)
            {
                if (Next() is not { } result)
                    continue;
                Read.Enqueue((result.TopicPartitionOffset, Encoding.ASCII.GetString(result.Message.Value!)));
                Commit(result);
            }
        }
        catch (Exception e)
        {
            Volatile.Write(ref _failure, e);
        }
    }

    private ConsumeResult<byte[]?, byte[]?>? Next()
    {
        try
        {
            return _consumer.Consume(TimeSpan.FromMilliseconds(50));
        }
        catch (ConsumeException e) when (!e.Error.IsFatal)
        {
            // For example, a topic was just deleted. Keep polling, or the revocation is never delivered.
            Errors.Enqueue(e.Error);
            return null;
        }
    }

    private void Commit(ConsumeResult<byte[]?, byte[]?> result)
    {
        try
        {
            _consumer.Commit(result);
        }
        catch (KafkaException e) when (!e.Error.IsFatal && (e.Error.IsLocalError || IsOfItsTime(e.Error.Code)))
        {
            // Another member reads the record again, which at-least-once delivery allows.
        }
    }

    /// <summary>
    /// Whether a commit error comes from a transient group or coordinator state. librdkafka reports a disconnect with a
    /// local error code.
    /// </summary>
    private static bool IsOfItsTime(ErrorCode code) =>
        code
            is ErrorCode.RebalanceInProgress
                or ErrorCode.IllegalGeneration
                or ErrorCode.UnknownMemberId
                or ErrorCode.StaleMemberEpoch
                or ErrorCode.FencedMemberEpoch
                or ErrorCode.NotCoordinatorForGroup
                or ErrorCode.GroupCoordinatorNotAvailable
                or ErrorCode.GroupLoadInProgress
                or ErrorCode.RequestTimedOut;
}
