using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RaftLog.Client.Hosting;
using static RaftLog.Client.Tests.Hosting.Records;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>The scenarios in which all kinds of handlers must behave alike.</summary>
public sealed class HandlerKindTests
{
    public static TheoryData<HandlerKind> Kinds => [.. Enum.GetValues<HandlerKind>()];

    public static MatrixTheoryData<HandlerKind, bool> KindsAndFlags =>
        new(Enum.GetValues<HandlerKind>(), [false, true]);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_flush_fails_only_the_record_whose_output_was_refused(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("refused", "valid");
        var journal = new Journal();
        await using var application = await AnyHandler.StartAsync(broker, kind, async (order, services, ct) =>
        {
            await EnqueueAsync(services, order.Value == "refused" ? 2 << 20 : 1);

            // Another attempt flushes first.
            using (var other = services.CreateScope())
                await ProducerOf(other.ServiceProvider).FlushAsync(ct);
            await ProducerOf(services).FlushAsync(ct);
            await journal.Write(order, ct);
        });

        await journal.HasAsync("valid");
        await application.StopAsync();

        Assert.Equal(["valid"], journal.Values);

        static async Task EnqueueAsync(IServiceProvider services, int bytes) =>
            await ProducerOf(services).EnqueueAsync("invoices", "key", new string('x', bytes), ct: Ct);

        static IRaftLogProducer<string, string> ProducerOf(IServiceProvider services) =>
            services.GetRequiredService<IRaftLogProducer<string, string>>();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_failure_that_a_shared_flush_repeats_gives_no_record_up(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("valid");
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var shared = client.CreateProducer<string, string>();
        await shared.EnqueueAsync("invoices", "key", new string('x', 2 << 20), ct: Ct);
        await Assert.ThrowsAsync<RaftLogException>(() => shared.FlushAsync(Ct));
        var (journal, attempts) = (new Journal(), 0);

        await using var application = await AnyHandler.StartAsync(broker, kind, (order, _, ct) =>
            ++attempts <= 3 ? new ValueTask(shared.FlushAsync(CancellationToken.None)) : journal.Write(order, ct)
        );

        await journal.HasAsync("valid");
        Assert.Empty(await broker.DeadLettersAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_refused_output_on_a_shared_producer_fails_only_its_own_record(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("refused", "valid");
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var (shared, journal) = (client.CreateProducer<string, string>(), new Journal());
        await using var application = await AnyHandler.StartAsync(broker, kind, async (order, _, ct) =>
        {
            await shared.EnqueueAsync(
                "invoices",
                "key",
                order.Value == "refused" ? new string('x', 2 << 20) : order.Value!,
                ct: ct
            );
            await shared.FlushAsync(ct);
            await journal.Write(order, ct);
        });
        await Waiting.UntilAsync(async () => await AnyHandler.FinishedAsync(broker, kind) == 2);

        await broker.SendAsync("orders", "next");
        await journal.HasAsync("next");

        Assert.Equal(["valid", "next"], journal.Values);
        Assert.Equal(["valid", "next"], await broker.ReadAsync("invoices"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_failure_of_a_background_caller_costs_no_attempt(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("valid");
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var (shared, journal, attempts) = (client.CreateProducer<string, string>(), new Journal(), 0);

        await using var application = await AnyHandler.StartAsync(broker, kind, async (order, _, ct) =>
        {
            var scope = shared.CreateFlushScope();
            if (++attempts <= 3)
                await shared.EnqueueAsync("invoices", "key", new string('x', 2 << 20), ct: CancellationToken.None);
            await scope.FlushAsync(ct);
            await journal.Write(order, ct);
        });

        await journal.HasAsync("valid");
        Assert.Empty(await broker.DeadLettersAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_cancellation_that_is_reported_with_another_exception_costs_no_attempt(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("slow");
        var journal = new Journal();
        for (var life = 1; life <= 3; life++)
        {
            await using var application = await AnyHandler.StartAsync(
                broker,
                kind,
                async (order, _, ct) =>
                {
                    await journal.Write(order, ct);
                    await new TaskCompletionSource()
                        .Task.WaitAsync(ct)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
                    throw new DriverException();
                },
                configure: static o => o.RetryRules = [RetryRule.Skip<DbException>()],
                shutdownTime: TimeSpan.FromMilliseconds(1)
            );
            await Waiting.UntilAsync(() => journal.Values.Length == life);
        }

        Assert.Equal(0, await AnyHandler.FinishedAsync(broker, kind));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_failure_after_ApplicationStopping_costs_no_attempt(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("slow");
        var journal = new Journal();
        await using var application = await AnyHandler.StartAsync(
            broker,
            kind,
            async (order, services, ct) =>
            {
                services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
                await journal.Write(order, ct);
                throw new DriverException();
            },
            configure: static o => o.RetryRules = [RetryRule.Skip<DbException>()]
        );
        await journal.HasAsync("slow");
        await using var client = new RaftLogClient(broker.BootstrapServers);

        // Nothing stops the host here, so the handler either leaves its group or gives the record up.
        await Waiting.UntilAsync(async () =>
            (await client.Admin.DescribeGroupAsync("billing", Ct)).Members.Count == 0
            || await AnyHandler.FinishedAsync(broker, kind) > 0
        );

        Assert.Equal(0, await AnyHandler.FinishedAsync(broker, kind));
    }

    [Theory]
    [MemberData(nameof(KindsAndFlags))]
    public async Task Records_wait_for_their_deserializer_and_the_health_check_reports_it(HandlerKind kind, bool isHttp)
    {
        await using var broker = await StartBrokerAsync("valid");
        var (journal, registry) = (new Journal(), new Registry());
        registry.Failure = isHttp
            ? new HttpRequestException("registry down", inner: null, System.Net.HttpStatusCode.NotFound)
            : new InvalidOperationException("registry down");
        await using var application = await AnyHandler.StartAsync(
            broker,
            kind,
            (order, _, ct) => journal.Write(order, ct),
            registry,
            static o => o.RetryRules = [RetryRule.Skip<HttpRequestException>(), RetryRule.Skip<Exception>()]
        );

        await Waiting.UntilAsync(() => registry.Calls > 3);
        var health = await application.CheckHealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.EndsWith("registry down", health.Description, StringComparison.Ordinal);
        registry.Failure = null;

        await journal.HasAsync("valid");
        await application.UntilHealthAsync(HealthStatus.Healthy);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Records_wait_while_their_output_is_refused_for_every_record(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("valid");
        var (journal, attempts, isRefused) = (new Journal(), 0, true);
        await using var application = await AnyHandler.StartAsync(broker, kind, (order, _, ct) =>
            Interlocked.Increment(ref attempts) > 0 && Volatile.Read(ref isRefused)
                ? throw new RaftLogException(Protocol.ErrorCode.NotEnoughReplicas, "outage")
                : journal.Write(order, ct)
        );

        await Waiting.UntilAsync(() => Volatile.Read(ref attempts) > 3);
        await application.UntilHealthAsync(HealthStatus.Unhealthy);
        Volatile.Write(ref isRefused, false);

        await journal.HasAsync("valid");
        Assert.Empty(await broker.DeadLettersAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Malformed_and_failing_records_are_given_up(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("unreadable", "failing", "valid");
        var journal = new Journal();

        await using var application = await AnyHandler.StartAsync(
            broker,
            kind,
            (order, _, ct) => order.Value == "failing" ? throw new DriverException() : journal.Write(order, ct),
            new FailingDeserializer()
        );

        await journal.HasAsync("valid");
        await Waiting.UntilAsync(async () => await AnyHandler.FinishedAsync(broker, kind) == 3);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_denied_heartbeat_is_reported_while_a_long_job_runs(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("long");
        var (journal, finish) = (new Journal(), new TaskCompletionSource());
        await using var application = await AnyHandler.StartAsync(broker, kind, async (order, _, ct) =>
        {
            await journal.Write(order, ct);
            if (order.Value == "long")
                await finish.Task.WaitAsync(ct);
        });
        await journal.HasAsync("long");

        var heartbeat = kind == HandlerKind.Queue ? "ShareGroupHeartbeat" : "ConsumerGroupHeartbeat";
        broker.Faults.FailNext(heartbeat, "GROUP_AUTHORIZATION_FAILED", times: 100_000);
        await application.UntilHealthAsync(HealthStatus.Unhealthy);
        await broker.Faults.HealAsync();

        // Only a queue has no order to keep.
        if (kind != HandlerKind.Queue)
            finish.SetResult();
        await broker.SendAsync("orders", "next");
        await journal.HasAsync("next");
        finish.TrySetResult();
        await application.UntilHealthAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_partition_callback_that_fails_at_shutdown_is_logged()
    {
        await using var broker = await StartBrokerAsync("one");
        var journal = new Journal();
        using var log = new RecordingLogs();
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            journal.Write,
            static o => o.OnPartitionsRevoked = static (_, _) => throw new IOException(),
            log: log
        );
        await journal.HasAsync("one");

        await application.StopAsync();

        Assert.True(log.Has("Error: Work: partition callback failed during shutdown. It is not retried"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_shutdown_timeout_ends_the_wait_for_a_partition_callback(bool blocksThread)
    {
        await using var broker = await StartBrokerAsync("one");
        var (journal, finish) = (new Journal(), new TaskCompletionSource());
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            journal.Write,
            o =>
                o.OnPartitionsRevoked = (_, _) =>
                {
                    if (blocksThread)
                        finish.Task.Wait(CancellationToken.None);
                    return new ValueTask(finish.Task);
                },
            shutdownTime: TimeSpan.FromMilliseconds(1)
        );
        await journal.HasAsync("one");
        await using var client = new RaftLogClient(broker.BootstrapServers);

        try
        {
            await application.StopAsync();
            await Waiting.UntilAsync(async () =>
                (await client.Admin.DescribeGroupAsync("billing", Ct)).Members.Count == 0
            );
        }
        finally
        {
            finish.SetResult();
        }

        Assert.Equal(1, await broker.CommittedAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_disposed_application_can_be_stopped_again(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync();
        var application = await AnyHandler.StartAsync(broker, kind, static (_, _, _) => default);
        await application.DisposeAsync();

        Assert.Null(await Record.ExceptionAsync(application.StopAsync));
    }

    private sealed class Registry : IDeserializer<string>
    {
        private int _calls;

        internal int Calls => Volatile.Read(ref _calls);

        internal Exception? Failure
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }

        public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
        {
            Interlocked.Increment(ref _calls);
            return Failure is { } failure ? throw failure : Serdes.String.Deserialize(data, context);
        }
    }
}
