using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Hosting;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>
/// Handlers behind an inbox. Each test ends with the record <c>last</c>, which proves that the others are done.
/// </summary>
public class InboxTests
{
    private static readonly RecordOptions WithId = new()
    {
        Headers = [RecordHeaders.Text(OutboxOptions.IdHeader, "one id")],
    };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_failed_attempt_leaves_nothing_and_a_redelivery_has_no_second_effect()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("invoices", cancellationToken: Ct);
        await SendAsync(scene, "tea");
        var attempts = 0;
        var host = await StartAsync(scene, async shop =>
        {
            await shop.AddRecordAsync("invoices", "k", $"attempt {++attempts}", ct: Ct);
            await shop.SaveChangesAsync(Ct);
            if (attempts == 1)
                throw new InvalidOperationException("The first attempt fails.");
        });
        await scene.EffectsUntilAsync("tea");
        Assert.Equal(["k:attempt 2"], await scene.ReadAsync("invoices"));

        await host.StopAsync(Ct);
        await scene.Client.Admin.AlterGroupOffsetsAsync(
            "billing",
            new Dictionary<TopicPartition, long> { [new("orders", 0)] = 0 },
            Ct
        );
        await SendAsync(scene, "last");
        await StartAsync(scene);

        Assert.Equal(["tea", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_batch_handler_gets_each_outbox_record_once_and_every_record_with_a_copied_id()
    {
        await using var scene = await Scene.StartAsync();
        foreach (var value in (string[])["tea", "tea", "coffee", "tea", "cake", "last"])
            await SendAsync(scene, value, WithId);

        await scene.StartInstanceAsync(add: static b =>
            b.AddInbox<Shop, Batches>().AddBatchHandler<Batches, string, string>(Subscribe, new() { MaxRecords = 3 })
        );

        Assert.Equal(["tea", "coffee", "cake", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Theory]
    [InlineData("raftlog-dlq-")]
    [InlineData("__dlq.errors.")]
    public async Task Each_failure_of_an_outbox_record_is_a_new_dead_letter(string prefix)
    {
        await using var scene = await Scene.StartAsync();
        foreach (var failure in (string[])["stock@1", "billing@1", "stock@1", "stock@7"])
        {
            var (group, offset) = (failure.Split('@')[0], failure.Split('@')[1]);
            var origin = new[]
            {
                RecordHeaders.Text($"{prefix}offset", offset),
                RecordHeaders.Text($"{prefix}group", group),
            };
            await SendAsync(scene, "tea", new() { Headers = [.. WithId.Headers!, .. origin] });
        }

        await SendAsync(scene, "last");
        await StartAsync(scene);

        Assert.Equal(["tea", "tea", "tea", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_new_record_at_a_reused_offset_is_handled_even_with_the_same_timestamp()
    {
        await using var scene = await Scene.StartAsync();
        var today = new RecordOptions { Timestamp = DateTimeOffset.UtcNow.Date };
        await SendAsync(scene, "tea", today);
        var host = await StartAsync(scene);
        await scene.EffectsUntilAsync("tea");
        await host.StopAsync(Ct);

        await scene.Client.Admin.DeleteTopicAsync("orders", Ct);
        await scene.Broker.CreateTopicAsync("orders", cancellationToken: Ct);
        await SendAsync(scene, "last", today);
        await StartAsync(scene);

        Assert.Equal(["tea", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_committed_record_that_reaches_a_retry_topic_has_no_second_effect()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("retries", cancellationToken: Ct);
        await SendAsync(scene, "tea");
        await SendAsync(scene, "last");
        var calls = new FailingAfterwards();

        await scene.StartInstanceAsync(add: b =>
        {
            b.Services.AddSingleton(calls);
            b.AddMiddleware<FailingAfterwards>()
                .AddInbox<Shop>()
                .AddHandler<Records, string, string>(static o =>
                {
                    Subscribe(o);
                    (o.AttemptsMax, o.RetryTopics) = (1, [new("retries", TimeSpan.FromMilliseconds(1))]);
                });
        });

        await Waiting.UntilAsync(() => calls.Count == 3);
        Assert.Equal(["tea", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_handler_that_outlives_its_scope_leaves_the_pooled_context_to_its_next_user()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "tea");
        var (timeout, resume) = (new Abandoning(), new TaskCompletionSource());
        var handling = new TaskCompletionSource<Shop>();
        var host = await scene.StartInstanceAsync(add: b =>
        {
            b.Services.AddSingleton(timeout);
            b.Services.AddSingleton<Func<Shop, Task>>(shop =>
            {
                handling.SetResult(shop);
                return resume.Task;
            });
            b.AddMiddleware<Abandoning>().AddInbox<Shop>().AddHandler<Records, string, string>(Subscribe);
        });
        var used = await handling.Task;
        timeout.Expiry.SetResult();
        await Waiting.UntilAsync(async () => (await scene.Client.Admin.ListGroupOffsetsAsync("billing", Ct)).Count > 0);
        List<AsyncServiceScope> scopes = [];
        await Waiting.UntilAsync(() =>
        {
            scopes.Add(host.Services.CreateAsyncScope());
            return scopes[^1].ServiceProvider.GetRequiredService<Shop>() == used;
        });
        used.Add(new Effect { Text = "request" });

        resume.SetResult();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => timeout.Call);

        await used.SaveChangesAsync(Ct);
        Assert.Equal(["request"], await scene.EffectsUntilAsync("request"));
        scopes.ForEach(static each => each.Dispose());
    }

    [Fact]
    public async Task A_released_job_is_rolled_back_and_handled_again()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Client.Admin.AlterGroupConfigAsync(
            "workers",
            new Dictionary<string, string?> { ["share.auto.offset.reset"] = "earliest" },
            ct: Ct
        );
        await SendAsync(scene, "tea", WithId);

        await scene.StartInstanceAsync(add: static b =>
            b.AddInbox<Shop>()
                .AddQueueHandler<Jobs, string, string>(static o => (o.GroupId, o.Topics) = ("workers", ["orders"]))
        );
        await scene.EffectsUntilAsync("tea 2");
        await SendAsync(scene, "tea", WithId);
        await SendAsync(scene, "last");

        Assert.Equal(["tea 2", "last 2"], await scene.EffectsUntilAsync("last 2"));
    }

    [Fact]
    public async Task A_database_outage_uses_up_no_attempt()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("failed", cancellationToken: Ct);
        await scene.ExecuteAsync("""ALTER TABLE "RaftLogInbox" RENAME TO "Away" """);
        await SendAsync(scene, "last");
        var host = await StartAsync(scene, configure: static o => (o.AttemptsMax, o.DeadLetterTopic) = (1, "failed"));

        await Scene.UntilHealthAsync(host, "raftlog", HealthStatus.Unhealthy, "waits for a dependency");
        await scene.ExecuteAsync("""ALTER TABLE "Away" RENAME TO "RaftLogInbox" """);

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_transaction_that_the_database_has_ended_fails_the_attempt()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "last");
        var attempts = 0;

        await StartAsync(scene, async shop =>
        {
            if (++attempts == 1)
                await shop.Database.ExecuteSqlRawAsync("ROLLBACK", Ct);
        });

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_lost_connection_commits_nothing_and_uses_up_no_attempt()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("failed", cancellationToken: Ct);
        await SendAsync(scene, "tea");
        await SendAsync(scene, "last");
        var attempts = 0;

        await StartAsync(
            scene,
            async shop =>
            {
                if (++attempts == 1)
                    await shop.Database.GetDbConnection().CloseAsync();
                await shop.SaveChangesAsync(Ct);
            },
            static o => (o.AttemptsMax, o.DeadLetterTopic) = (1, "failed")
        );

        Assert.Equal(["tea", "last"], await scene.EffectsUntilAsync("last"));
        Assert.Equal(2, await scene.CountMarksAsync());
    }

    [Fact]
    public async Task Only_old_marks_are_deleted()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "tea");
        await StartAsync(scene);
        await scene.EffectsUntilAsync("tea");
        await scene.ExecuteAsync(
            """UPDATE "RaftLogInbox" SET "HandledAtMs" = "HandledAtMs" - 1296000000 WHERE "HandledAtMs" < 9999999999999"""
        );
        await SendAsync(scene, "last");
        await scene.EffectsUntilAsync("last");

        await scene.StartInstanceAsync(add: static b => b.AddInbox<Shop>());

        await Waiting.UntilAsync(async () => await scene.CountMarksAsync() == 1);
    }

    [Fact]
    public async Task The_cleanup_deletes_several_pages_without_waiting_for_a_running_handler()
    {
        await using var scene = await Scene.StartAsync();
        await using var handler = scene.OpenShop();
        await MarkAsync(count: 2500, atMs: 1);

        await handler
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                // SQLite has one writer at a time.
                await using var attempt = Scene.HasServer ? await handler.Database.BeginTransactionAsync(Ct) : null;
                await MarkAsync(count: 1, atMs: 1L << 62);

                await scene.StartInstanceAsync(add: static b => b.AddInbox<Shop>());

                await Waiting.UntilAsync(async () => await scene.CountMarksAsync() == 0);
            });

        Assert.Empty(scene.Logs.Lines);

        Task MarkAsync(int count, long atMs)
        {
            for (var i = 0; i < count; i++)
                handler
                    .Set<Dictionary<string, object>>("RaftLogInbox")
                    .Add(new() { ["Id"] = Guid.NewGuid(), ["HandledAtMs"] = atMs });
            return handler.SaveChangesAsync(Ct);
        }
    }

    [Fact]
    public async Task An_exactly_once_handler_with_an_inbox_fails_the_startup()
    {
        await using var scene = await Scene.StartAsync();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            scene.StartInstanceAsync(add: static b =>
                b.AddInbox<Shop>().AddExactlyOnceHandler<Transforms, string, string>(Subscribe)
            )
        );

        Assert.StartsWith("Transforms is an exactly-once handler.", failure.Message, StringComparison.Ordinal);
    }

    internal static void Subscribe(HandlerOptions<string, string> options) =>
        (options.GroupId, options.Topics, options.RetryBackoff) = ("billing", ["orders"], TimeSpan.FromMilliseconds(1));

    internal static Task<IHost> StartAsync(
        Scene scene,
        Func<Shop, Task>? more = null,
        Action<HandlerOptions<string, string>>? configure = null
    ) =>
        scene.StartInstanceAsync(add: b =>
        {
            if (more is not null)
                b.Services.AddSingleton(more);
            b.AddInbox<Shop>()
                .AddHandler<Records, string, string>(o =>
                {
                    Subscribe(o);
                    configure?.Invoke(o);
                });
        });

    internal static async Task SendAsync(Scene scene, string value, RecordOptions options = default)
    {
        await using var producer = scene.Client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "k", value, options, Ct);
    }

    internal sealed class Records(Shop shop, Func<Shop, Task>? more = null) : IRecordHandler<string, string>
    {
        public async ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct)
        {
            shop.Add(new Effect { Text = record.Value! });
            await (more?.Invoke(shop) ?? Task.CompletedTask);
        }
    }

    internal sealed class Batches(Shop shop) : IBatchHandler<string, string>
    {
        public ValueTask HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken ct) =>
            new(shop.AddRangeAsync(records.Select(static each => new Effect { Text = each.Value! }), ct));
    }

    /// <summary>Releases each job once, after saving its effect.</summary>
    internal sealed class Jobs(Shop shop) : IQueueHandler<string, string>
    {
        public async ValueTask HandleAsync(ShareDelivery<string, string> delivery, CancellationToken ct)
        {
            shop.Add(new Effect { Text = $"{delivery.Record.Value} {delivery.DeliveryCount}" });
            await shop.SaveChangesAsync(ct);
            if (delivery.DeliveryCount == 1)
                await delivery.ReleaseAsync(TimeSpan.Zero);
        }
    }

    internal sealed class Transforms : IExactlyOnceHandler<string, string>
    {
        public ValueTask HandleAsync(
            ConsumedRecord<string, string> record,
            IRecordOutput output,
            CancellationToken ct
        ) => default;
    }

    /// <summary>A timeout that does not wait for the handler.</summary>
    internal sealed class Abandoning : IHandlerMiddleware
    {
        internal TaskCompletionSource Expiry { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task Call { get; private set; } = Task.CompletedTask;

        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            Call = next(ct).AsTask();
            await Expiry.Task;
        }
    }

    /// <summary>Fails the first attempt after its commit, as a lost response to the commit would.</summary>
    internal sealed class FailingAfterwards : IHandlerMiddleware
    {
        private int _count;

        internal int Count => Volatile.Read(ref _count);

        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            await next(ct);
            if (Interlocked.Increment(ref _count) == 1)
                throw new IOException("The response is lost.");
        }
    }
}
