using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;

namespace RaftLog.Chaos.Groups;

/// <summary>
/// Runs this program as a Confluent.Kafka (librdkafka) group member. <see cref="GroupMember"/> documents the output
/// format.
/// </summary>
internal sealed class ConfluentMemberHost : IDisposable
{
    /// <summary>
    /// The argument that selects this mode:
    /// <c>group-member BOOTSTRAP GROUP TOPIC SESSION_MS STRATEGY [INSTANCE]</c>.
    /// </summary>
    internal const string Mode = "group-member";

    /// <summary>The pseudo-strategy that selects server-side assignment (KIP-848).</summary>
    internal const string ConsumerProtocol = "consumer-protocol";

    /// <summary>The prefix of the error after which librdkafka stops fetching the affected partitions.</summary>
    internal const string NoOffsets = "Failed to fetch committed offset";

    /// <summary>The heartbeat interval for both group protocols.</summary>
    internal const int HeartbeatMs = 500;

    private static readonly TimeSpan PollMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan BetweenCommits = TimeSpan.FromMilliseconds(100);

    private readonly IConsumer<Ignore, Ignore> _consumer;
    private readonly SortedSet<int> _held = [];
    private readonly SortedDictionary<int, (long From, long To)> _delivered = [];
    private readonly SortedDictionary<int, long> _positions = [];
    private readonly string _topic;
    private readonly Stream _output = Console.OpenStandardOutput();
    private readonly SelfFencing _selfFencing = new();
    private bool _isStuck;

    private ConfluentMemberHost(ConsumerConfig config, string topic)
    {
        _topic = topic;
        _consumer = new ConsumerBuilder<Ignore, Ignore>(config)
            .SetPartitionsAssignedHandler((_, given) => Assigned(given.Select(static p => p.Partition.Value)))
            .SetPartitionsRevokedHandler(
                (_, taken) =>
                {
                    Commit();
                    Revoked(taken.Select(static p => p.Partition.Value).ToList());
                }
            )
            .SetPartitionsLostHandler((_, taken) => Revoked(taken.Select(static p => p.Partition.Value).ToList()))
            .SetErrorHandler((_, error) => Hear(error))
            .SetLogHandler((_, line) => Hear(line))
            .Build();
        _consumer.Subscribe(topic);
    }

    internal static int Run(string[] arguments)
    {
        if (arguments is not [var bootstrap, var group, var topic, var session, var strategy, .. var instance])
            return 2;
        var sessionMs = int.Parse(session, CultureInfo.InvariantCulture);
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = group,
            GroupInstanceId = instance.Length > 0 ? instance[0] : null,
            MaxPollIntervalMs = sessionMs * 5,
            EnableAutoCommit = false,
            EnableAutoOffsetStore = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchWaitMaxMs = 100,
            ReconnectBackoffMs = 10,
            ReconnectBackoffMaxMs = 200,
            RetryBackoffMs = 50,
            TopicMetadataRefreshFastIntervalMs = 50,

            // librdkafka validates its position with a new leader before fetching. If that leader dies just then,
            // librdkafka keeps retrying it, for a full socket timeout each time, until the metadata is refreshed.
            SocketTimeoutMs = sessionMs,
            TopicMetadataRefreshIntervalMs = 1000,
        };
        if (strategy == ConsumerProtocol)
        {
            // The session timeout and heartbeat interval come from the broker configs.
            config.GroupProtocol = GroupProtocol.Consumer;
        }
        else
        {
            (config.SessionTimeoutMs, config.HeartbeatIntervalMs) = (sessionMs, HeartbeatMs);
            config.Set("partition.assignment.strategy", strategy);
        }

        if (config.GroupInstanceId is not null)
            config.Debug = "cgrp"; // for SelfFencing

        // Input is ignored; only EOF matters.
        var leaving = DedicatedThread.Run(Console.In.ReadToEnd);
        while (true)
        {
            using var member = new ConfluentMemberHost(config, topic);
            try
            {
                member.Live(leaving);
                return 0;
            }
            catch (KafkaException) when (member._selfFencing.HasOccurred)
            {
                member.Revoked([.. member._held]);
                member.Say("R", "");
            }
        }
    }

    public void Dispose()
    {
        _consumer.Dispose();
        _output.Dispose();
    }

    private void Live(Task leaving)
    {
        var sinceCommit = Stopwatch.StartNew();
        while (!leaving.IsCompleted)
        {
            Poll();
            if (_isStuck)
                BeginAnew();
            if (sinceCommit.Elapsed < BetweenCommits)
                continue;
            Commit();
            sinceCommit.Restart();
        }

        _consumer.Close();
    }

    private void Poll()
    {
        try
        {
            if (_consumer.Consume(PollMax) is not { } result)
                return;
            var (partition, offset) = (result.Partition.Value, result.Offset.Value);
            if (_delivered.TryGetValue(partition, out var run) && run.To == offset)
            {
                _delivered[partition] = (run.From, offset + 1);
                return;
            }

            if (run.To > 0)
                SayDelivered(partition, run);
            _delivered[partition] = (offset, offset + 1);
        }
        catch (ConsumeException e) when (!e.Error.IsFatal)
        {
            // The client should recover automatically; the delivery checks verify that.
            Hear(e.Error);
        }
    }

    private void Hear(LogMessage line)
    {
        _selfFencing.Read(line.Message);
        if (line.Level != SyslogLevel.Debug)
            Console.Error.WriteLine(line.Message);
    }

    private void Hear(Error error)
    {
        Console.Error.WriteLine($"{(error.IsFatal ? "fatal " : "")}{error}");
        _isStuck |= error.Reason.StartsWith(NoOffsets, StringComparison.Ordinal);
    }

    /// <summary>
    /// librdkafka tries OffsetFetch three times for newly assigned partitions. If all attempts fail during a
    /// coordinator change, it never fetches those partitions, so they must be assigned again.
    /// </summary>
    private void BeginAnew()
    {
        _isStuck = false;
        Say("R", "");
        _consumer.Unsubscribe();
        _consumer.Subscribe(_topic);
    }

    /// <summary>
    /// Commits offsets. Failed offsets are retried with the next commit while the partition is still assigned.
    /// </summary>
    private void Commit()
    {
        foreach (var (partition, run) in _delivered)
        {
            SayDelivered(partition, run);
            _positions[partition] = run.To;
        }

        _delivered.Clear();
        if (_positions.Count == 0)
            return;
        var positions = string.Join(
            ',',
            _positions.Select(static p => string.Create(CultureInfo.InvariantCulture, $"{p.Key}:{p.Value}"))
        );
        Say("C", positions);
        try
        {
            _consumer.Commit(_positions.Select(p => new TopicPartitionOffset(_topic, p.Key, p.Value)));
            Say("K", positions);
            _positions.Clear();
        }
        catch (KafkaException e) when (!e.Error.IsFatal)
        {
            Console.Error.WriteLine($"{positions} not committed: {e.Error}");
        }
    }

    private void Assigned(IEnumerable<int> given)
    {
        _held.UnionWith(given);
        SayHeld();
    }

    private void Revoked(List<int> taken)
    {
        _held.ExceptWith(taken);
        foreach (var partition in taken)
        {
            if (_delivered.Remove(partition, out var run))
                SayDelivered(partition, run);
            _positions.Remove(partition);
        }

        SayHeld();
    }

    private void SayHeld() => Say("A", string.Join(',', _held));

    private void SayDelivered(int partition, (long From, long To) run) =>
        Say("D", string.Create(CultureInfo.InvariantCulture, $"{partition} {run.From} {run.To}"));

    /// <summary>Writes an event unbuffered, so that SIGKILL cannot lose it.</summary>
    private void Say(string kind, string what) =>
        _output.Write(
            System.Text.Encoding.ASCII.GetBytes(
                string.Create(CultureInfo.InvariantCulture, $"{kind} {GroupHistory.Now} {what}\n")
            )
        );
}
