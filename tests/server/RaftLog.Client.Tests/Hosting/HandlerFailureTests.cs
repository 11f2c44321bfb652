using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Handlers during broker failures, rebalances, and application startup and shutdown.</summary>
public sealed class HandlerFailureTests
{
    private static readonly string[] Many = [.. Enumerable.Range(0, 200).Select(static i => $"record {i}")];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Failing_offset_commits_degrade_the_health_check()
    {
        await using var broker = await Records.StartBrokerAsync("one");
        broker.Faults.FailNext("OffsetCommit", "UNKNOWN_SERVER_ERROR", times: 1000);

        await using var application = await Application.StartAsync(broker.BootstrapServers, new Journal().Write);

        await Waiting.UntilAsync(async () =>
            await application.CheckHealthAsync() is { Status: HealthStatus.Degraded, Description: { } text }
            && text.Contains("Committing offsets", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Records_of_other_topics_do_not_hide_that_a_retry_topic_cannot_be_read()
    {
        var options = new EmbeddedBrokerOptions
        {
            Topics = { ["orders"] = 1, ["retry"] = 1 },
            Users = { ["billing"] = "secret", ["admin"] = "secret" },
            SuperUsers = { "admin" },
            Acls =
            {
                new("User:billing", AclOperation.Read, AclResource.Topic, "orders"),
                new("User:billing", AclOperation.Write, AclResource.Topic, "retry"),
                new("User:billing", AclOperation.Read, AclResource.Group, "billing"),
            },
        };
        await using var broker = await EmbeddedBroker.StartAsync(options, Cancel);
        var sasl = new SaslOptions { Username = "billing", Password = "secret" };
        var hour = TimeSpan.FromHours(1);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Sasl = new() { Username = "admin", Password = "secret" },
            }
        );

        // Without a committed offset, the denied commit of the start offset would degrade the health check too.
        var committed = new Dictionary<TopicPartition, long> { [new("retry", 0)] = 0 };
        await client.Admin.AlterGroupOffsetsAsync("billing", committed, Cancel);
        await using var producer = client.CreateProducer<string, string>();
        await using var application = await Application.StartAsync(broker.BootstrapServers, hour, raftLog =>
            raftLog
                .AddHandler<Application.Work, string, string>(o =>
                    (o.GroupId, o.Topics, o.RetryTopics) = ("billing", ["orders"], [new("retry", hour)])
                )
                .Services.AddSingleton(new Journal().Write)
                .Configure<RaftLogClientOptions>(o => (o.Sasl, o.RetryBackoffMax) = (sasl, hour))
        );
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Unhealthy);

        await Waiting.UntilAsync(async () =>
        {
            await producer.SendAsync("orders", "key", "tea", ct: Cancel);
            return (await application.CheckHealthAsync()).Status != HealthStatus.Unhealthy;
        });

        var health = await application.CheckHealthAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("consuming retry topic retry failed", health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_record_is_handled_although_the_broker_crashes()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", Many);
        var (journal, middle) = (new Journal(), new TaskCompletionSource());
        await using var application = await Application.StartAsync(broker.BootstrapServers, async (r, ct) =>
        {
            if (r.Value == Many[100])
                await middle.Task.WaitAsync(ct);
            await journal.Write(r, ct);
        });
        await journal.HasAsync(Many[99]);

        await broker.CrashAsync();
        middle.SetResult();
        await broker.StartAgainAsync(Cancel);
        await broker.SendAsync("orders", "later");

        await journal.HasAsync([.. Many, "later"]);
        Assert.Equal([.. Many, "later"], journal.Values.Distinct());
    }

    [Fact]
    public async Task Every_record_is_handled_although_the_leader_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, new() { Topics = { ["orders"] = 1 } }, Cancel);
        await cluster.BootstrapServers.SendAsync("orders", Many);
        var (journal, middle) = (new Journal(), new TaskCompletionSource());
        await using var application = await Application.StartAsync(cluster.BootstrapServers, async (r, ct) =>
        {
            if (r.Value == Many[100])
                await middle.Task.WaitAsync(ct);
            await journal.Write(r, ct);
        });
        await journal.HasAsync(Many[99]);

        await cluster[await cluster.LeaderOfAsync("orders", cancellationToken: Cancel)].CrashAsync();
        middle.SetResult();
        await cluster.BootstrapServers.SendAsync("orders", "later");

        await journal.HasAsync([.. Many, "later"]);
        Assert.Equal([.. Many, "later"], journal.Values.Distinct());
    }

    [Fact]
    public async Task Shutdown_finishes_the_current_record_and_starts_no_other()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "one", "two");
        var (first, second, begun, release) = (
            new Journal(),
            new Journal(),
            new TaskCompletionSource(),
            new TaskCompletionSource()
        );
        await using (var application = await Application.StartAsync(broker.BootstrapServers, async (r, ct) =>
            {
                begun.TrySetResult();
                await release.Task.WaitAsync(ct);
                await first.Write(r, ct);
            }))
        {
            await begun.Task.WaitAsync(Cancel);
            var stopping = application.StopAsync();
            await application.BeginsToStopAsync();
            Assert.False(stopping.IsCompleted);
            release.SetResult();
            await stopping;
        }

        await using (await Application.StartAsync(broker.BootstrapServers, second.Write))
            await second.HasAsync("two");

        Assert.Equal(["one"], first.Values);
        Assert.Equal(["two"], second.Values);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Shutdown_respects_its_timeout_and_unfinished_records_are_redelivered(bool looksAtToken)
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "one", "two");
        var (first, second, begun, release) = (
            new Journal(),
            new Journal(),
            new TaskCompletionSource(),
            new TaskCompletionSource()
        );
        await using (
            await Application.StartAsync(
                broker.BootstrapServers,
                async (r, ct) =>
                {
                    if (r.Value == "two")
                    {
                        begun.TrySetResult();
                        await release.Task.WaitAsync(looksAtToken ? ct : CancellationToken.None);
                    }

                    await first.Write(r, ct);
                },
                shutdownTime: TimeSpan.FromMilliseconds(100)
            )
        )
        {
            await begun.Task.WaitAsync(Cancel);
        }

        await using (await Application.StartAsync(broker.BootstrapServers, second.Write))
            await second.HasAsync("two");

        Assert.Equal(["one"], first.Values);
        Assert.Equal(["two"], second.Values);
        release.SetResult();
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_record_awaiting_a_retry_does_not_block_a_partition_handover()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 2 } }, Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        for (var i = 0; i < 2; i++)
            await producer.SendAsync("orders", "key", $"partition {i}", new RecordOptions { Partition = i }, Cancel);
        var (failed, journal) = (new ConcurrentDictionary<string, bool>(), new Journal());
        await using var sick = await Application.StartAsync(
            broker.BootstrapServers,
            (r, _) =>
            {
                failed[r.Value!] = true;
                throw new TimeoutException();
            },
            static o =>
            {
                (o.RetryBackoff, o.RetryBackoffMax) = (TimeSpan.FromHours(1), TimeSpan.FromHours(1));
                o.Processing = new ProcessingOptions { Ordering = Ordering.None };
            }
        );
        await Waiting.UntilAsync(() => failed.Count == 2);

        await using var well = await Application.StartAsync(broker.BootstrapServers, journal.Write);

        await Waiting.UntilAsync(() => journal.Values.Length > 0);
    }

    [Fact]
    public async Task Consumption_restarts_while_a_record_awaits_a_retry()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "bad");
        var (journal, failed) = (new Journal(), new TaskCompletionSource());
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            (r, ct) =>
            {
                if (r.Value != "bad")
                    return journal.Write(r, ct);
                failed.TrySetResult();
                throw new TimeoutException();
            },
            static o =>
            {
                (o.RetryBackoff, o.RetryBackoffMax) = (TimeSpan.FromHours(1), TimeSpan.FromHours(1));
                o.Processing = new ProcessingOptions { Ordering = Ordering.None };
            }
        );
        await failed.Task.WaitAsync(Cancel);

        broker.Faults.FailNext("Fetch", "TOPIC_AUTHORIZATION_FAILED"); // stops consumption at once
        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()).Description!.Contains("consuming failed", StringComparison.Ordinal)
        );
        await broker.SendAsync("orders", "good");

        await journal.HasAsync("good");
    }

    [Fact]
    public async Task No_record_is_handled_before_all_services_of_the_application_have_started()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "one");
        var (journal, witness, early) = (new Journal(), new Journal(), Array.Empty<string>());

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            journal.Write,
            next: new NextService(start: async () =>
            {
                // Wait for another group to handle the record, so the first handler has had enough time too.
                await using (
                    await Application.StartAsync(broker.BootstrapServers, witness.Write, static o =>
                        o.GroupId = "witness"
                    )
                )
                    await witness.HasAsync("one");
                early = journal.Values;
            })
        );

        await journal.HasAsync("one");
        Assert.Empty(early);
    }

    [Fact]
    public async Task An_application_that_fails_to_start_leaves_its_records_to_the_next()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1, ["orders.dlq"] = 1 } },
            Cancel
        );
        await broker.SendAsync("orders", "one", "two");
        var (journal, begun) = (new Journal(), new TaskCompletionSource());

        var start = Application.StartAsync(
            broker.BootstrapServers,
            async (_, ct) =>
            {
                begun.TrySetResult();
                await new TaskCompletionSource().Task.WaitAsync(ct);
            },
            static o => (o.DeadLetterTopic, o.AttemptsMax) = ("orders.dlq", 1),
            next: new NextService(started: async () =>
            {
                await begun.Task.WaitAsync(Cancel);
                throw new NotSupportedException();
            })
        );
        await Waiting.UntilAsync(() => start.IsCompleted);
        await Assert.ThrowsAsync<NotSupportedException>(() => start);

        await using (await Application.StartAsync(broker.BootstrapServers, journal.Write))
            await journal.HasAsync("one", "two");
        Assert.Empty(await broker.ReadAsync("orders.dlq"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_slow_handler_keeps_its_place_in_the_group()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", Many);
        var (journal, begun, release) = (new Journal(), new TaskCompletionSource(), new TaskCompletionSource());
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            async (r, ct) =>
            {
                begun.TrySetResult();
                await release.Task.WaitAsync(ct);
                await journal.Write(r, ct);
            },
            static o => o.HandoverTimeMax = TimeSpan.FromMilliseconds(500)
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await begun.Task.WaitAsync(Cancel);

        // Control: a plain consumer stalls too. Its removal from the group shows that the limit has passed.
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = "forgotten",
                Topics = ["orders"],
                ProcessingTimeMax = TimeSpan.FromSeconds(1),
            }
        );
        await using var records = consumer.ReadAsync(Cancel).GetAsyncEnumerator(Cancel);
        await records.MoveNextAsync();
        await Waiting.UntilAsync(async () => !await HasMembersAsync("forgotten"));

        Assert.True(await HasMembersAsync("billing"));
        release.SetResult();
        await journal.HasAsync(Many);
        Assert.Equal(Many, journal.Values);

        async Task<bool> HasMembersAsync(string group) =>
            (await client.Admin.DescribeGroupAsync(group, Cancel)).Members.Count > 0;
    }

    [Fact]
    public async Task A_record_that_fits_its_topic_only_compressed_reaches_the_dead_letter_topic()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1, ["orders.dlq"] = 1 } },
            Cancel
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var large = new string('x', 3_000_000);
        await client
            .CreateProducer<string, string>(new() { Compression = CompressionCodec.Zstd })
            .SendAsync("orders", "key", large, ct: Cancel);
        await broker.SendAsync("orders", "next");
        var journal = new Journal();

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            (r, ct) => r.Offset == 0 ? throw new InvalidDataException() : journal.Write(r, ct),
            static o => (o.DeadLetterTopic, o.AttemptsMax) = ("orders.dlq", 1)
        );

        await journal.HasAsync("next");
        Assert.Equal([large], await broker.ReadAsync("orders.dlq"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task The_health_check_is_degraded_after_a_handlers_topic_is_deleted()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "one");
        var journal = new Journal();
        await using var application = await Application.StartAsync(broker.BootstrapServers, journal.Write);
        await journal.HasAsync("one");

        await using var client = new RaftLogClient(broker.BootstrapServers);
        await client.Admin.DeleteTopicAsync("orders", Cancel);

        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Degraded);
    }
}
