using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Hosting.Setup;
using static RaftLog.Client.Tests.Hosting.Records;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Setups that lose records are rejected or reported.</summary>
public sealed class HandlerSetupTests
{
    private static readonly Subscription Billing = new("billing", ["orders"])
    {
        RetryTopics = ["retry"],
        InstanceId = "a",
    };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("billing", "orders", null, null, "also reads orders in group billing")]
    [InlineData("billing", "retry", null, null, "also reads retry in group billing")]
    [InlineData("billing", "refunds", "retry", null, "also uses retry topic retry")]
    [InlineData("shipping", "orders", "retry", null, "also uses retry topic retry")]
    [InlineData("billing", "refunds", null, "a", "also has InstanceId a")]
    [InlineData("billing", "refunds", "later", "b", null)]
    [InlineData("shipping", "retry", null, "a", null)]
    public void Only_handlers_that_would_take_each_others_records_conflict(
        string group,
        string topic,
        string? retry,
        string? instance,
        string? conflict
    )
    {
        var subscriptions = new Subscriptions();
        subscriptions.Add(typeof(Application.Work), Billing);
        var second = new Subscription(group, [topic])
        {
            RetryTopics = retry is null ? [] : [retry],
            InstanceId = instance,
        };

        var failure = Record.Exception(() => subscriptions.Add(typeof(AnyHandler), second));

        Assert.Equal(conflict is null, failure is null);
        Assert.Contains(conflict ?? "", failure?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void One_handler_may_join_its_group_twice()
    {
        var subscriptions = new Subscriptions();
        subscriptions.Add(typeof(AnyHandler), Billing);

        Assert.Null(Record.Exception(() => subscriptions.Add(typeof(AnyHandler), Billing with { InstanceId = "b" })));
    }

    [Fact]
    public async Task A_pattern_that_overlaps_another_handlers_topic_fails_startup()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Application.StartAsync("localhost:1", shutdownTime: null, static raftLog =>
                raftLog
                    .AddHandler<Application.Work, string, string>(static o =>
                        (o.GroupId, o.Topics) = ("shop", ["orders"])
                    )
                    .AddHandler<AnyHandler, string, string>(static o => (o.GroupId, o.TopicPattern) = ("shop", "ord.*"))
                    .Services.AddSingleton<Func<ConsumedRecord<string, string>, CancellationToken, ValueTask>>(
                        new Journal().Write
                    )
            )
        );

        Assert.StartsWith(
            "AddHandler<AnyHandler, String, String>: Work also reads orders",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Dead_letters_and_retries_that_would_expire_are_reported()
    {
        await using var broker = await StartBrokerAsync();
        await broker.CreateTopicAsync("retry", cancellationToken: Ct);

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            new Journal().Write,
            static o => (o.DeadLetterTopic, o.RetryTopics) = ("invoices", [new("retry", TimeSpan.FromDays(10))])
        );

        await application.UntilHealthAsync(HealthStatus.Degraded, "invoices has the default retention");
        await application.UntilHealthAsync(HealthStatus.Degraded, "expire before their delay of 10.00:00:00");
    }

    [Fact]
    public async Task The_default_retention_of_dead_letters_leaves_an_application_healthy()
    {
        await using var broker = await StartBrokerAsync();

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            new Journal().Write,
            static o => o.DeadLetterTopic = "invoices"
        );

        await application.UntilHealthAsync(HealthStatus.Healthy, "invoices has the default retention");
    }

    [Fact]
    public async Task Overlapping_patterns_and_a_compacted_dead_letter_topic_are_reported()
    {
        await using var broker = await StartBrokerAsync();
        await broker.CreateTopicAsync(
            "letters",
            configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" },
            cancellationToken: Ct
        );

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            static raftLog =>
                raftLog
                    .AddHandler<Application.Work, string, string>(static o =>
                        (o.GroupId, o.TopicPattern, o.DeadLetterTopic) = ("shop", "or.ers", "letters")
                    )
                    .AddHandler<AnyHandler, string, string>(static o =>
                        (o.GroupId, o.TopicPattern) = ("shop", "order.")
                    )
                    .Services.AddSingleton<Func<ConsumedRecord<string, string>, CancellationToken, ValueTask>>(
                        new Journal().Write
                    )
                    .AddSingleton<AnyHandler.Work>(static (_, _, _) => default)
        );

        await application.UntilHealthAsync(HealthStatus.Degraded, "several handlers read orders in group shop");
        await application.UntilHealthAsync(HealthStatus.Degraded, "letters is compacted");
    }

    [Fact]
    public async Task A_queue_without_dead_letters_or_an_isolation_level_is_reported()
    {
        await using var broker = await StartBrokerAsync();

        await using var application = await StartQueueAsync(broker.BootstrapServers);

        await application.UntilHealthAsync(HealthStatus.Degraded, "queue billing has no dead-letter topic");
        await application.UntilHealthAsync(HealthStatus.Degraded, "also gets the records of aborted transactions");
    }

    [Fact]
    public async Task A_delivery_time_in_a_topic_without_scheduling_is_reported()
    {
        await using var broker = await StartBrokerAsync();
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await client.Admin.AlterGroupConfigAsync(
            "billing",
            new Dictionary<string, string?>
            {
                ["share.auto.offset.reset"] = "earliest",
                ["share.delivery.count.limit"] = "3",
            },
            Ct
        );
        await using var producer = client.CreateProducer<string, string>();
        RecordOptions tomorrow = new() { Headers = [RecordHeaders.DeliverAt(DateTimeOffset.UtcNow.AddDays(1))] };
        await producer.SendAsync("orders", "key", "reminder", tomorrow, Ct);

        await using var application = await StartQueueAsync(broker.BootstrapServers);

        await application.UntilHealthAsync(HealthStatus.Healthy, "topic orders has no scheduling");
    }

    [Fact]
    public async Task A_queue_whose_dead_letter_topic_is_missing_is_reported()
    {
        await using var broker = await StartBrokerAsync();
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await client.Admin.AlterGroupConfigAsync(
            "billing",
            new Dictionary<string, string?> { ["errors.deadletterqueue.topic.name"] = "dlq.billing" },
            Ct
        );

        await using var application = await StartQueueAsync(broker.BootstrapServers);

        await application.UntilHealthAsync(HealthStatus.Degraded, "dlq.billing of queue billing does not exist");
    }

    [Fact]
    public async Task A_retry_topic_that_another_application_uses_is_reported()
    {
        await using var broker = await StartBrokerAsync("failing");
        await broker.CreateTopicAsync("retry", cancellationToken: Ct);
        await using var billing = await Application.StartAsync(
            broker.BootstrapServers,
            static (_, _) => throw new TimeoutException(),
            static o => (o.AttemptsMax, o.RetryTopics) = (1, [new("retry", TimeSpan.FromHours(1))])
        );

        await using var shipping = await Application.StartAsync(
            broker.BootstrapServers,
            new Journal().Write,
            static o => (o.GroupId, o.RetryTopics) = ("shipping", [new("retry", TimeSpan.FromMilliseconds(1))])
        );

        await shipping.UntilHealthAsync(HealthStatus.Degraded, "retry has failed records of group billing");
    }

    [Fact]
    public async Task Records_in_a_former_retry_topic_are_reported()
    {
        await using var broker = await StartBrokerAsync("failing");
        await broker.CreateTopicAsync("retry", cancellationToken: Ct);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using (
            await Application.StartAsync(
                broker.BootstrapServers,
                static (_, _) => throw new TimeoutException(),
                static o => (o.AttemptsMax, o.RetryTopics) = (1, [new("retry", TimeSpan.FromHours(1))])
            )
        )
        {
            await Waiting.UntilAsync(async () => (await broker.ReadAsync("retry")).Count == 1);
        }

        await client.Admin.AlterGroupOffsetsAsync(
            "billing",
            new Dictionary<Primitives.TopicPartition, long> { [new("retry", 0)] = 0 },
            Ct
        );
        await using var application = await Application.StartAsync(broker.BootstrapServers, new Journal().Write);

        await application.UntilHealthAsync(HealthStatus.Degraded, "wait in retry topic retry, which no handler reads");
    }

    private static Task<Application> StartQueueAsync(string servers) =>
        Application.StartAsync(servers, shutdownTime: null, static raftLog =>
            raftLog
                .AddQueueHandler<AnyHandler, string, string>(static o =>
                    (o.GroupId, o.Topics) = ("billing", ["orders"])
                )
                .Services.AddSingleton<AnyHandler.Work>(static (_, _, _) => default)
        );
}
