using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Hosting;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Handlers that copy orders to invoices.</summary>
public sealed class ExactlyOnceTests
{
    private static readonly string TooLarge = new('x', 2 << 20);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_offset_of_a_deleted_input_is_committed_for_its_successor()
    {
        await using var broker = await Records.StartBrokerAsync("old");
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var admin = new RaftLogClient(broker.BootstrapServers);
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = "billing",
                Topics = ["orders"],
                AckMode = AckMode.Transactional,
            }
        );
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "billing-1" });
        var batch = await consumer.ReadBatchesAsync(Cancel).FirstAsync(Cancel);

        await admin.Admin.DeleteTopicAsync("orders", Cancel);
        await admin.Admin.CreateTopicAsync(new("orders") { Partitions = 1 }, ct: Cancel);
        await using var transaction = await producer.BeginTransactionAsync(Cancel);

        await Assert.ThrowsAsync<RaftLogException>(() => transaction.SendOffsetsAsync(batch, Cancel));
    }

    [Fact]
    public async Task Each_record_has_the_output_of_one_attempt_or_one_dead_letter()
    {
        await using var broker = await StartBrokerAsync("one", "shaky", "bad", "large", "nowhere", "quiet", "two");
        var failures = 2;
        ValueTask Work(ConsumedRecord<string, string> record, IRecordOutput output, CancellationToken ct)
        {
            if (record.Value != "quiet")
                output.Add("invoices", record.Key, record.Value);
            if (record.Value == "large")
                output.Add("invoices", record.Key, TooLarge);
            if (record.Value == "nowhere")
                output.Add("invoices", record.Key, record.Value, new() { Partition = 7 });
            return record.Value == "bad" || (record.Value == "shaky" && failures-- > 0)
                ? throw new TimeoutException()
                : ValueTask.CompletedTask;
        }

        await using var application = await Application.StartExactlyOnceAsync(broker.BootstrapServers, Work, static o =>
            o.DeadLetterTopic = "orders.dlq"
        );

        Assert.Equal(["one", "shaky", "two"], await ReadUpToAsync(broker, "two"));
        Assert.Equal(["bad", "large", "nowhere"], await ReadUpToAsync(broker, "nowhere", "orders.dlq"));
    }

    [Fact]
    public async Task Output_without_a_serializer_uses_up_no_attempt()
    {
        await using var broker = await StartBrokerAsync("one");

        await using var application = await Application.StartExactlyOnceAsync(
            broker.BootstrapServers,
            static (record, output, _) =>
            {
                output.Add("invoices", record.Key, new Version(1, 0));
                return ValueTask.CompletedTask;
            },
            static o => (o.AttemptsMax, o.DeadLetterTopic) = (1, "orders.dlq")
        );

        await application.UntilHealthAsync(HealthStatus.Unhealthy, "no default serde for Version");
        Assert.Empty(await broker.ReadAsync("orders.dlq"));
    }

    [Theory]
    [InlineData("Produce", "OUT_OF_ORDER_SEQUENCE_NUMBER", 1, false)]
    [InlineData("TxnOffsetCommit", "UNKNOWN_MEMBER_ID", 1, false)]
    [InlineData("EndTxn", "PRODUCER_FENCED", 2, false)]
    [InlineData("EndTxn", "PRODUCER_FENCED", 2, true)]
    public async Task A_failed_transaction_is_retried_without_rerunning_the_handler_unless_it_committed(
        string api,
        string error,
        int times,
        bool isDone
    )
    {
        await using var broker = await StartBrokerAsync("one");
        var (journal, faults) = (new Journal(), broker.Faults);
        await using var application = await Application.StartExactlyOnceAsync(
            broker.BootstrapServers,
            async (record, output, ct) =>
            {
                if (record.Value == "two" && isDone)
                    faults.LoseNextAnswer(api);
                if (record.Value == "two")
                    faults.FailNext(api, error, times);
                await Copy(record, output, ct);
                await journal.Write(record, ct);
            }
        );

        await ReadUpToAsync(broker, "one");
        await broker.SendAsync("orders", "two");
        await ReadUpToAsync(broker, "two");
        await broker.SendAsync("orders", "three");

        Assert.Equal(["one", "two", "three"], await ReadUpToAsync(broker, "three"));
        Assert.Equal(["one", "two", "three"], journal.Values);
        Assert.Equal(0, faults.CountLeft(api));
    }

    [Fact]
    public async Task Output_after_an_unfinished_record_is_left_to_the_next_instance()
    {
        await using var broker = await StartBrokerAsync("one", "stuck", "two");
        var journal = new Journal();
        async ValueTask Work(ConsumedRecord<string, string> record, IRecordOutput output, CancellationToken ct)
        {
            await Copy(record, output, ct);
            if (record.Value == "stuck")
                throw new TimeoutException();
            await journal.Write(record, ct);
        }

        await using (
            await Application.StartExactlyOnceAsync(broker.BootstrapServers, Work, static o =>
                o.Processing.Ordering = Ordering.None
            )
        )
            await journal.HasAsync("one", "two");
        Assert.Equal(["one"], await ReadUpToAsync(broker, "one"));

        await using (await Application.StartExactlyOnceAsync(broker.BootstrapServers, Copy))
            Assert.Equal(["one", "stuck", "two"], await ReadUpToAsync(broker, "two"));
    }

    [Fact]
    public async Task Without_dead_letters_rejected_output_blocks_the_handler_until_the_topic_accepts_it()
    {
        const int Records = 20;
        await using var broker = await StartBrokerAsync([.. Enumerable.Range(0, Records).Select(static i => $"{i}")]);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var journal = new Journal();
        await using var application = await Application.StartExactlyOnceAsync(
            broker.BootstrapServers,
            async (record, output, ct) =>
            {
                output.Add("attachments", record.Key, TooLarge);
                await Copy(record, output, ct);
                await journal.Write(record, ct);
            }
        );

        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()) is { Status: HealthStatus.Unhealthy, Description: { } text }
            && text.Contains("orders-0 is stalled at offset 0", StringComparison.Ordinal)
        );
        Assert.InRange(journal.Values.Length, 1, Records / 2);
        await client.Admin.AlterTopicConfigAsync(
            "attachments",
            new Dictionary<string, string?> { ["max.message.bytes"] = "3000000" },
            Cancel
        );

        Assert.Equal(
            Enumerable.Range(0, Records).Select(static i => $"{i}"),
            await ReadUpToAsync(broker, $"{Records - 1}")
        );
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task No_loss_duplicates_or_reordering_during_rebalances_and_broker_crashes()
    {
        const int Partitions = 4;
        var options = new EmbeddedBrokerOptions { Topics = { ["orders"] = Partitions, ["invoices"] = 1 } };
        options.Groups["group.consumer.min.heartbeat.interval.ms"] = options.Groups[
            "group.consumer.heartbeat.interval.ms"
        ] = "100";
        options.Groups["offsets.topic.num.partitions"] = options.Transactions["transaction.state.log.num.partitions"] =
            "3";
        await using var cluster = await TestCluster.StartAsync(3, options, Cancel);
        await using var client = new RaftLogClient(cluster.BootstrapServers);
        var producer = client.CreateProducer<string, string>();
        var (sent, working) = (new List<string>(), new ConcurrentDictionary<int, bool>());
        Task SendUntilAsync(Func<bool> isEnough) =>
            Waiting.UntilAsync(async () =>
            {
                sent.Add($"{sent.Count}");
                for (var p = 0; p < Partitions; p++)
                    await producer.EnqueueAsync("orders", $"{p}", sent[^1], new() { Partition = p }, Cancel);
                return isEnough();
            });

        await using var steady = await Application.StartExactlyOnceAsync(cluster.BootstrapServers, Copy);
        foreach (var node in Enumerable.Range(1, 3))
        {
            await using var passing = await Application.StartExactlyOnceAsync(
                cluster.BootstrapServers,
                (record, output, ct) =>
                {
                    working[node] = true;
                    return Copy(record, output, ct);
                }
            );
            await SendUntilAsync(() => working.ContainsKey(node));
            await cluster[node].CrashAsync();
            var restart = cluster[node].StartAgainAsync(Cancel);
            await SendUntilAsync(() => restart.IsCompleted);
            await restart;
        }

        await SendUntilAsync(static () => true);
        List<ConsumedRecord<string, string>> invoices = [];
        await Waiting.UntilAsync(async () =>
            (invoices = await cluster[1].ReadRecordsAsync("invoices")).Count(r => r.Value == sent[^1]) >= Partitions
        );
        // No tombstones.
        Assert.All(invoices.GroupBy(static r => r.Key, static r => r.Value!), values => Assert.Equal(sent, values));
    }

    [Fact]
    public async Task A_partition_callback_cannot_commit_a_record_without_its_output()
    {
        await using var broker = await StartBrokerAsync("one");
        var (journal, commits) = (new Journal(), 0);
        await using var application = await Application.StartExactlyOnceAsync(
            broker.BootstrapServers,
            (record, output, ct) =>
            {
                output.Add("attachments", record.Key, TooLarge);
                return journal.Write(record, ct);
            },
            o =>
                o.OnPartitionsRevoked = async (change, ct) =>
                {
                    await change.CommitAsync(ct);
                    commits++;
                }
        );
        await journal.HasAsync("one");

        await application.StopAsync();

        Assert.Equal(1, commits);
        Assert.InRange(await broker.CommittedAsync(), -1, 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failure_of_the_custom_partitioner_rejects_only_its_record(bool isOutOfRange)
    {
        await using var broker = await StartBrokerAsync("one", "bad", "two");
        Func<ConsumedRecord<string, string>, IRecordOutput, CancellationToken, ValueTask> work = static (
            r,
            output,
            _
        ) =>
        {
            output.Add("invoices", r.Value, r.Value);
            return ValueTask.CompletedTask;
        };
        int? PartitionOf(string topic, ReadOnlySpan<byte> key, bool hasKey, int partitionCount) =>
            !key.SequenceEqual("bad"u8) ? 0
            : isOutOfRange ? partitionCount
            : throw new FormatException();

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            raftLog =>
                raftLog
                    .AddProducer<string, string>(o => o.CustomPartitioner = PartitionOf)
                    .AddExactlyOnceHandler<Application.Transform, string, string>(static o =>
                        Application.Configure(o, static o => o.DeadLetterTopic = "orders.dlq")
                    )
                    .Services.AddSingleton(work)
        );

        Assert.Equal(["one", "two"], await ReadUpToAsync(broker, "two"));
        Assert.Equal(["bad"], await ReadUpToAsync(broker, "bad", "orders.dlq"));
    }

    [Fact]
    public async Task A_replay_that_ends_at_the_committed_offset_writes_its_output()
    {
        await using var broker = await StartBrokerAsync("one");

        foreach (var run in (string[])["first", "second"])
        {
            await using var application = await Application.StartExactlyOnceAsync(
                broker.BootstrapServers,
                (record, output, ct) => Copy(record with { Value = run }, output, ct),
                static o =>
                    o.OnPartitionsAssigned = static (change, ct) =>
                        new(change.SeekAsync("orders", Position.Earliest, ct))
            );
            await ReadUpToAsync(broker, run);
        }

        Assert.Equal(["first", "second"], await broker.ReadAsync("invoices"));
        await Waiting.UntilAsync(async () => await broker.CommittedAsync() == 1);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task The_commits_of_a_retry_topic_do_not_hide_failing_commits()
    {
        await using var broker = await StartBrokerAsync("large");
        await broker.CreateTopicAsync("retry", cancellationToken: Cancel);
        await using var application = await Application.StartExactlyOnceAsync(
            broker.BootstrapServers,
            static (record, output, ct) =>
                Copy(record.Value == "large" ? record with { Value = TooLarge } : record, output, ct),
            static o =>
            {
                o.RetryTopics = [new("retry", TimeSpan.FromMilliseconds(1))];
                o.RetryBackoffMax = TimeSpan.FromMinutes(1);
            }
        );
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Unhealthy);

        await broker.SendAsync("retry", "retried");
        await ReadUpToAsync(broker, "retried");

        Assert.Equal(HealthStatus.Unhealthy, (await application.CheckHealthAsync()).Status);
    }

    private static ValueTask Copy(ConsumedRecord<string, string> record, IRecordOutput output, CancellationToken ct)
    {
        output.Add("invoices", record.Key, record.Value);
        return ValueTask.CompletedTask;
    }

    private static async Task<List<string>> ReadUpToAsync(EmbeddedBroker broker, string last, string topic = "invoices")
    {
        List<string> values = [];
        await Waiting.UntilAsync(
            async () => (values = await broker.ReadAsync(topic)).Contains(last),
            $"{topic} has {last}"
        );
        return values;
    }

    private static async Task<EmbeddedBroker> StartBrokerAsync(params string[] orders)
    {
        var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Topics =
                {
                    ["orders"] = 1,
                    ["orders.dlq"] = 1,
                    ["invoices"] = 1,
                    ["attachments"] = 1,
                },
            },
            Cancel
        );
        await broker.SendAsync("orders", orders);
        return broker;
    }
}
