using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RaftLog.Client.Hosting;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Compiles and runs the code in the package's README, verbatim.</summary>
public sealed class ReadmeTests
{
    [Fact]
    public void Code_for_a_client_and_a_producer_works()
    {
        string[] args = ["--RaftLog:BootstrapServers=node1:9092"];

        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddRaftLog().AddProducer<string, string>();

        builder.Services.Configure<RaftLogClientOptions>(o => o.RetryBackoffMax = TimeSpan.FromSeconds(5));

        using var host = builder.Build();
        Assert.NotNull(host.Services.GetRequiredService<Producer<string, string>>());
        Assert.Equal(
            TimeSpan.FromSeconds(5),
            host.Services.GetRequiredService<IOptions<RaftLogClientOptions>>().Value.RetryBackoffMax
        );
    }

    [Fact]
    public Task Code_for_a_handler_works() =>
        AssertBillsAsync(builder =>
        {
            builder
                .Services.AddRaftLog()
                .AddProducer<string, string>()
                .AddHandler<BillOrders, string, string>(o =>
                {
                    o.GroupId = "billing";
                    o.Topics = ["orders"];
                    o.DeadLetterTopic = "orders.dlq";
                })
                .AddHealthCheck();
        });

    [Fact]
    public Task Code_for_options_from_configuration_works() =>
        AssertBillsAsync(builder =>
        {
            (builder.Configuration["Billing:GroupId"], builder.Configuration["Billing:Topics:0"]) = (
                "billing",
                "orders"
            );

            builder
                .Services.AddRaftLog()
                .AddProducer<string, string>()
                .AddHandler<BillOrders, string, string>(o => o.ReadFrom(builder.Configuration.GetSection("Billing")));
        });

    [Fact]
    public Task Code_for_retry_topics_works() =>
        AssertBillsAsync(builder =>
        {
            builder
                .Services.AddRaftLog()
                .AddProducer<string, string>()
                .AddHandler<BillOrders, string, string>(o =>
                {
                    (o.GroupId, o.Topics, o.DeadLetterTopic) = ("billing", ["orders"], "orders.dlq");
                    o.AttemptsMax = 1;
                    o.RetryTopics =
                    [
                        new("billing.retry-1m", TimeSpan.FromMinutes(1)),
                        new("billing.retry-1h", TimeSpan.FromHours(1)),
                    ];
                });
        });

    [Fact]
    public Task Code_for_exactly_once_works() =>
        AssertBillsAsync(builder =>
        {
            builder
                .Services.AddRaftLog()
                .AddExactlyOnceHandler<BillOnce, string, string>(o =>
                {
                    o.GroupId = "billing";
                    o.Topics = ["orders"];
                    o.DeadLetterTopic = "orders.dlq";
                });
        });

    [Fact]
    public void Code_for_retry_rules_is_valid()
    {
        var o = new HandlerOptions<string, string> { GroupId = "billing", Topics = ["orders"] };

        o.DeadLetterTopic = "orders.dlq";
        o.RetryRules =
        [
            RetryRule.RetryForever<HttpRequestException>(e =>
                e.StatusCode is null or HttpStatusCode.ServiceUnavailable
            ),
            RetryRule.Retry<TimeoutException>(attemptsMax: 10) with
            {
                RetryBackoff = TimeSpan.FromSeconds(5),
            },
            RetryRule.DeadLetter<ArgumentException>(),
            RetryRule.Skip<JsonException>(),
        ];

        o.Check();
    }

    [Fact]
    public Task Code_for_middleware_works() =>
        AssertBillsAsync(builder =>
        {
            builder
                .Services.AddRaftLog()
                .AddProducer<string, string>()
                .AddMiddleware<AttemptTimeout>()
                .AddHandler<BillOrders, string, string>(o => (o.GroupId, o.Topics) = ("billing", ["orders"]));
        });

    [Fact]
    public Task Code_for_batches_works() =>
        AssertBillsAsync(builder =>
        {
            builder
                .Services.AddRaftLog()
                .AddProducer<string, string>()
                .AddBatchHandler<BillInBatches, string, string>(
                    o => (o.GroupId, o.Topics, o.DeadLetterTopic) = ("billing", ["orders"], "orders.dlq"),
                    new BatchOptions { MaxRecords = 100, MaxWait = TimeSpan.FromMilliseconds(50) }
                );
        });

    [Fact]
    public void Code_for_several_clusters_works()
    {
        string[] args = ["--RaftLog:Eu:BootstrapServers=node1:9092", "--RaftLog:Us:BootstrapServers=node2:9092"];
        var builder = Host.CreateApplicationBuilder(args);

        builder.Services.AddRaftLog("eu", builder.Configuration.GetSection("RaftLog:Eu")).AddProducer<string, string>();
        builder.Services.AddRaftLog("us", builder.Configuration.GetSection("RaftLog:Us")).AddProducer<string, string>();

        using var host = builder.Build();
        Assert.NotSame(
            host.Services.GetRequiredKeyedService<Producer<string, string>>("eu"),
            host.Services.GetRequiredKeyedService<Producer<string, string>>("us")
        );
    }

    [Fact]
    public void The_readme_shows_no_other_code() =>
        ReadmeCode.AssertRuns(
            "clients/RaftLog.Client.Hosting/README.md",
            "tests/server/RaftLog.Client.Tests/Hosting/ReadmeTests.cs"
        );

    private static async Task AssertBillsAsync(Action<HostApplicationBuilder> add)
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        await broker.SendAsync("orders", "one coffee");
        string[] args = [$"--RaftLog:BootstrapServers={broker.BootstrapServers}"];
        var builder = Host.CreateApplicationBuilder(args);

        add(builder);

        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        await broker.CreateTopicAsync("invoices", cancellationToken: TestContext.Current.CancellationToken);
        await Waiting.UntilAsync(async () => (await broker.ReadAsync("invoices")).Contains("invoice for one coffee"));
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    public sealed class BillOrders(Producer<string, string> invoices) : IRecordHandler<string, string>
    {
        public async ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct) =>
            await invoices.SendAsync("invoices", record.Key!, $"invoice for {record.Value}", ct: ct);
    }

    public sealed class AttemptTimeout : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
            timeout.CancelAfter(TimeSpan.FromSeconds(30));
            await next(timeout.Token);
        }
    }

    public sealed class BillInBatches(Producer<string, string> invoices) : IBatchHandler<string, string>
    {
        public async ValueTask HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken ct)
        {
            foreach (var record in records)
                await invoices.EnqueueAsync("invoices", record.Key!, $"invoice for {record.Value}", ct: ct);
            await invoices.FlushAsync(ct);
        }
    }

    public sealed class BillOnce : IExactlyOnceHandler<string, string>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, string> record, IRecordOutput output, CancellationToken ct)
        {
            output.Add("invoices", record.Key, $"invoice for {record.Value}");
            return ValueTask.CompletedTask;
        }
    }
}
