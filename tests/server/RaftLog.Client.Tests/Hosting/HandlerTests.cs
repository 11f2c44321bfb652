using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RaftLog.Client.Hosting;
using RaftLog.Records;
using static RaftLog.Client.Tests.Hosting.Records;

namespace RaftLog.Client.Tests.Hosting;

public sealed class HandlerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restarted_application_resumes_where_it_stopped()
    {
        await using var broker = await StartBrokerAsync("one", "two");
        var (first, second) = (new Journal(), new Journal());
        await using (await Application.StartAsync(broker.BootstrapServers, first.Write))
            await first.HasAsync("one", "two");
        await broker.SendAsync("orders", "three");

        await using (await Application.StartAsync(broker.BootstrapServers, second.Write))
            await second.HasAsync("three");

        Assert.Equal(["three"], second.Values);
    }

    [Fact]
    public async Task A_record_that_fails_is_tried_again_before_the_next_of_its_key()
    {
        await using var broker = await StartBrokerAsync("one", "two");
        var (journal, failures) = (new Journal(), 3);

        await using (
            await Application.StartAsync(broker.BootstrapServers, (r, ct) =>
                failures-- > 0 ? throw new TimeoutException() : journal.Write(r, ct)
            )
        )
            await journal.HasAsync("one", "two");

        Assert.Equal(["one", "two"], journal.Values);
    }

    [Fact]
    public async Task A_record_that_keeps_failing_goes_to_the_dead_letter_topic_as_it_is()
    {
        await using var broker = await StartBrokerAsync();
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<byte[], byte[]>();
        RecordHeader[] headers = [new("trace", [0, 255]), new("empty", []), new("none", null)];
        var time = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 1000);
        // Invalid UTF-8.
        await producer.SendAsync(
            "orders",
            null!,
            [0xC3, 0x28],
            new RecordOptions { Headers = headers, Timestamp = time },
            Cancel
        );
        await producer.SendTombstoneAsync("orders", [], ct: Cancel);
        var journal = new Journal();

        await using (
            await Application.StartAsync(
                broker.BootstrapServers,
                (r, ct) => r.Value == "good" ? journal.Write(r, ct) : throw new TimeoutException("too late"),
                static o => (o.DeadLetterTopic, o.AttemptsMax) = ("orders.dlq", 3)
            )
        )
        {
            await broker.SendAsync("orders", "good");
            await journal.HasAsync("good");
            await Waiting.UntilAsync(async () => (await ReadDeadLettersAsync(client)).Count == 2);
        }

        var dead = (await ReadDeadLettersAsync(client)).OrderBy(static r => r.IsTombstone).ToArray();
        Assert.Null(dead[0].Key);
        Assert.Equal([0xC3, 0x28], dead[0].Value!);
        Assert.Equal(headers.Select(Show), dead[0].Headers.Take(3).Select(Show));
        Assert.Equal(
            [
                "raftlog-dlq-topic=orders",
                $"raftlog-dlq-topic-id={Primitives.KafkaUuid.ToKafkaString((await client.Admin.DescribeTopicAsync("orders", Cancel)).Id)}",
                "raftlog-dlq-partition=0",
                "raftlog-dlq-offset=0",
                $"raftlog-dlq-timestamp={time:O}",
                "raftlog-dlq-group=billing",
                "raftlog-dlq-attempts=3",
                "raftlog-dlq-exception=System.TimeoutException",
                "raftlog-dlq-message=too late",
            ],
            dead[0].Headers.Skip(3).Select(static h => $"{h.Key}={Encoding.UTF8.GetString(h.Value!)}")
        );
        Assert.Equal([], dead[1].Key!);
        Assert.True(dead[1].IsTombstone);

        static string Show(RecordHeader header) =>
            $"{header.Key}={(header.Value is null ? "null" : Convert.ToHexString(header.Value))}";
    }

    [Fact]
    public async Task A_record_that_cannot_be_deserialized_goes_to_the_dead_letter_topic_at_once()
    {
        await using var broker = await StartBrokerAsync("1", "two", "3");
        var (journal, attempts) = (new Journal(), 0);

        await using (
            await Application.StartAsync(broker.BootstrapServers, Count, static o =>
                (o.DeadLetterTopic, o.ValueDeserializer) = ("orders.dlq", new Digits())
            )
        )
            await journal.HasAsync("1", "3");

        Assert.Equal(["1", "3"], journal.Values);
        Assert.Equal(2, attempts);
        var dead = Assert.Single(await broker.ReadRecordsAsync("orders.dlq"));
        Assert.Equal("two", dead.Value);
        Assert.Equal(
            "1",
            Encoding.UTF8.GetString(dead.Headers.Single(static h => h.Key == DeadLetterHeaders.Attempts).Value!)
        );

        ValueTask Count(ConsumedRecord<string, string> record, CancellationToken ct)
        {
            Interlocked.Increment(ref attempts);
            return journal.Write(record, ct);
        }
    }

    [Fact]
    public async Task A_record_is_retried_when_a_dependency_of_its_deserializer_is_unavailable()
    {
        await using var broker = await StartBrokerAsync("1", "2");
        var (journal, registry) = (new Journal(), new Registry(failures: 4));

        await using var application = await Application.StartAsync(broker.BootstrapServers, journal.Write, o =>
            (o.DeadLetterTopic, o.ValueDeserializer) = ("orders.dlq", registry)
        );

        await journal.HasAsync("1", "2");
        Assert.Equal(["1", "2"], journal.Values);
        Assert.Empty(await broker.ReadAsync("orders.dlq"));
    }

    [Fact]
    public async Task A_limit_keeps_a_wrong_value_type_from_dead_lettering_the_whole_topic()
    {
        string[] values = [.. Enumerable.Range(0, 40).Select(static i => $"word {i}")];
        await using var broker = await StartBrokerAsync(values);
        var (first, second) = (new Journal(), new Journal());
        await using (
            var application = await Application.StartAsync(broker.BootstrapServers, first.Write, static o =>
                (o.DeadLetterTopic, o.UnreadableMax, o.ValueDeserializer) = ("orders.dlq", 5, new Digits())
            )
        )
        {
            await Waiting.UntilAsync(async () =>
                (await application.CheckHealthAsync()).Status == HealthStatus.Unhealthy
            );
            Assert.Contains(
                "which cannot be deserialized, like every record before it",
                (await application.CheckHealthAsync()).Description,
                StringComparison.Ordinal
            );
        }

        await using (await Application.StartAsync(broker.BootstrapServers, second.Write))
            await second.HasAsync(values[5..]);

        Assert.Equal(values[..5], await broker.ReadAsync("orders.dlq"));
        Assert.Empty(first.Values);
    }

    [Fact]
    public async Task A_topic_that_does_not_exist_is_reported_until_it_does()
    {
        await using var broker = await StartBrokerAsync();
        var journal = new Journal();
        await using var application = await Application.StartAsync(broker.BootstrapServers, journal.Write, static o =>
            o.Topics = ["ordres"]
        );

        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Degraded);
        Assert.Equal("Work: missing topic ordres", (await application.CheckHealthAsync()).Description);

        await broker.CreateTopicAsync("ordres", cancellationToken: Cancel);
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_topic_with_an_invalid_name_is_reported_as_missing()
    {
        await using var broker = await StartBrokerAsync();

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            new Journal().Write,
            static o => o.Topics = ["orders,invoices"]
        );

        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()).Description == "Work: missing topic orders,invoices"
        );
    }

    [Fact]
    public async Task A_dead_letter_topic_that_does_not_exist_is_reported_before_a_record_needs_it()
    {
        await using var broker = await StartBrokerAsync();
        var log = new RecordingLogs();
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            new Journal().Write,
            static o => o.DeadLetterTopic = "orders.dql",
            log: log
        );

        await Waiting.UntilAsync(() =>
            log.Has(
                "Warning: Work: dead-letter topic orders.dql does not exist. Unless a broker creates it, a failing record will block later records of its key. Create it with retention.ms=-1"
            )
        );
        Assert.Equal(HealthStatus.Healthy, (await application.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task The_health_check_names_a_record_whose_handler_may_be_stuck()
    {
        await using var broker = await StartBrokerAsync("slow", "quick");
        var (journal, release) = (new Journal(), new TaskCompletionSource());
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            async (r, ct) =>
            {
                if (r.Value == "slow")
                    await release.Task.WaitAsync(ct);
                await journal.Write(r, ct);
            },
            static o =>
                (o.StuckAfter, o.Processing) = (
                    TimeSpan.FromMilliseconds(1),
                    new ProcessingOptions { Ordering = Ordering.None }
                )
        );
        await journal.HasAsync("quick");

        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()) is { Status: HealthStatus.Degraded, Description: { } text }
            && !text.Contains("at offset 1", StringComparison.Ordinal)
        );
        Assert.Matches(
            "^Work may be stuck. It has been working on orders-0 at offset 0 for 00:0[0-9]:[0-9]{2}$",
            (await application.CheckHealthAsync()).Description
        );

        release.SetResult();
        await journal.HasAsync("slow");
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_health_check_reports_a_partition_callback_that_may_be_stuck()
    {
        await using var broker = await StartBrokerAsync("one");
        var (journal, release) = (new Journal(), new TaskCompletionSource());
        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var application = await Application.StartAsync(broker.BootstrapServers, journal.Write, o =>
        {
            o.StuckAfter = TimeSpan.FromTicks(1);
            o.OnPartitionsAssigned = async (_, ct) =>
            {
                called.TrySetResult();
                await release.Task.WaitAsync(ct);
            };
        });
        await called.Task;

        var health = await application.CheckHealthAsync();
        release.SetResult();

        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("working on a partition callback for", health.Description, StringComparison.Ordinal);
        await journal.HasAsync("one");
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_record_rejected_by_the_dead_letter_topic_is_not_skipped()
    {
        await using var broker = await StartBrokerAsync("bad", "good");
        var (first, second) = (new Journal(), new Journal());
        broker.Faults.FailNext("Produce", "TOPIC_AUTHORIZATION_FAILED", times: 10_000);
        await using (
            var application = await Application.StartAsync(
                broker.BootstrapServers,
                (r, ct) => Work(first, r, ct),
                WithDeadLetters
            )
        )
        {
            await Waiting.UntilAsync(async () =>
                (await application.CheckHealthAsync()).Status == HealthStatus.Unhealthy
            );
            Assert.StartsWith(
                "Work: orders-0 is stalled at offset 0, which cannot be written to orders.dlq: ",
                (await application.CheckHealthAsync()).Description,
                StringComparison.Ordinal
            );
        }

        Assert.Empty(first.Values);
        await broker.Faults.HealAsync();
        await using (
            var application = await Application.StartAsync(
                broker.BootstrapServers,
                (r, ct) => Work(second, r, ct),
                WithDeadLetters
            )
        )
        {
            await second.HasAsync("good");
            Assert.Equal(HealthStatus.Healthy, (await application.CheckHealthAsync()).Status);
        }

        Assert.Equal(["bad"], await broker.ReadAsync("orders.dlq"));

        static void WithDeadLetters(HandlerOptions<string, string> options) =>
            (options.DeadLetterTopic, options.AttemptsMax) = ("orders.dlq", 1);

        static ValueTask Work(Journal journal, ConsumedRecord<string, string> record, CancellationToken ct) =>
            record.Value == "bad" ? throw new FormatException() : journal.Write(record, ct);
    }

    [Fact]
    public async Task Without_a_dead_letter_topic_a_record_waits_until_its_handler_succeeds()
    {
        await using var broker = await StartBrokerAsync("bad", "good");
        var (journal, isMended) = (new Journal(), false);
        await using var application = await Application.StartAsync(broker.BootstrapServers, (r, ct) =>
            r.Value == "bad" && !Volatile.Read(ref isMended)
                ? throw new FormatException("no sum")
                : journal.Write(r, ct)
        );

        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Unhealthy);
        var sick = await application.CheckHealthAsync();
        Volatile.Write(ref isMended, true);
        await journal.HasAsync("good");

        Assert.Matches("^Work: orders-0 is stalled at offset 0, which failed [0-9]+ times: no sum$", sick.Description);
        Assert.Equal(["bad", "good"], journal.Values);
        Assert.Equal(HealthStatus.Healthy, (await application.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task An_application_is_not_healthy_without_its_broker()
    {
        await using var broker = await StartBrokerAsync();
        await using var application = await Application.StartAsync(broker.BootstrapServers, new Journal().Write);
        await broker.StopAsync();

        var health = await application.CheckHealthAsync();

        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.StartsWith(
            $"Connecting to {broker.BootstrapServers} failed",
            health.Description,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_misconfigured_handler_fails_startup()
    {
        var nameless = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Application.StartAsync("localhost", new Journal().Write, static o => o.GroupId = "")
        );
        var looping = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Application.StartAsync("localhost", new Journal().Write, static o => o.DeadLetterTopic = "orders")
        );
        var builder = new HostApplicationBuilder();
        builder
            .Services.AddRaftLog(static _ => { })
            .AddHandler<Application.Work, string, string>(static o => (o.GroupId, o.Topics) = ("billing", ["orders"]));
        using var host = builder.Build();
        var orphan = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancel));

        Assert.Equal(
            "AddHandler<Work, String, String>: GroupId is empty: set it to the consumer group's id.",
            nameless.Message
        );
        Assert.Equal(
            "AddHandler<Work, String, String>: DeadLetterTopic is orders, which is one of Topics: a failing record would be redelivered forever.",
            looping.Message
        );
        Assert.Contains("Unable to resolve service", orphan.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Resolving_an_unregistered_producer_explains_how_to_register_it()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder
            .Services.AddRaftLog("eu", static _ => { })
            .AddProducer<string, byte[]>()
            .AddHandler<Forwarding, string, string>(static o => (o.GroupId, o.Topics) = ("billing", ["orders"]));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancel));

        Assert.Equal(
            "Forwarding requires a Producer<String, String>, but none is registered. Call AddRaftLog(\"eu\", …).AddProducer<String, String>().",
            rejection.Message
        );
    }

    private static async Task<List<ConsumedRecord<byte[], byte[]>>> ReadDeadLettersAsync(RaftLogClient client)
    {
        await using var reader = client.CreateReader<byte[], byte[]>("orders.dlq");
        var records = new List<ConsumedRecord<byte[], byte[]>>();
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, Cancel))
            records.Add(record);
        return records;
    }

    private sealed class Forwarding([FromKeyedServices("eu")] Producer<string, string> producer)
        : IRecordHandler<string, string>
    {
        public async ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct) =>
            await producer.SendAsync("forwarded", record.Key!, record.Value!, ct: ct);
    }

    /// <summary>A deserializer whose schema registry is unreachable at first.</summary>
    private sealed class Registry(int failures) : IDeserializer<string>
    {
        private int _left = failures;

        public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            Interlocked.Decrement(ref _left) >= 0
                ? throw new AggregateException(new HttpRequestException())
                : Encoding.UTF8.GetString(data);
    }

    private sealed class Digits : IDeserializer<string>
    {
        public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            data.ContainsAnyExceptInRange((byte)'0', (byte)'9')
                ? throw new FormatException("not a number")
                : Encoding.UTF8.GetString(data);
    }
}
