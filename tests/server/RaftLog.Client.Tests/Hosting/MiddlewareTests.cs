using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Middleware around the attempts of handlers.</summary>
public sealed class MiddlewareTests
{
    [Fact]
    public async Task Middleware_runs_in_order_around_each_attempt_in_the_scope_of_its_handler()
    {
        await using var broker = await Records.StartBrokerAsync("one");
        var (traces, other) = (new ConcurrentQueue<string>(), new Journal());

        await using (
            await Application.StartAsync(broker.BootstrapServers, shutdownTime: null, raftLog =>
                raftLog
                    .AddMiddleware<Outer, FailsOnce>()
                    .AddHandler<FailsOnce, string, string>(static o => Application.Configure(o, null))
                    .AddHandler<Application.Work, string, string>(static o =>
                        (o.GroupId, o.Topics) = ("other", ["orders"])
                    )
                    .AddMiddleware<Inner>()
                    .Services.AddScoped<Steps>()
                    .AddSingleton(traces)
                    .AddSingleton<Func<ConsumedRecord<string, string>, CancellationToken, ValueTask>>(other.Write)
            )
        )
        {
            await Waiting.UntilAsync(() => traces.Count == 2);
            await other.HasAsync("one");
        }

        Assert.Equal(
            ["FailsOnce billing one 1, inner, handler", "FailsOnce billing one 2, inner, handler, inner done"],
            traces
        );
    }

    [Fact]
    public async Task The_token_that_middleware_passes_on_identifies_the_attempt_to_a_shared_producer()
    {
        await using var broker = await Records.StartBrokerAsync("refused", "valid");
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var (shared, journal) = (client.CreateProducer<string, string>(), new Journal());
        Func<ConsumedRecord<string, string>, CancellationToken, ValueTask> work = async (order, ct) =>
        {
            var invoice = new string('x', order.Value == "refused" ? 2 << 20 : 1);
            await shared.EnqueueAsync("invoices", "key", invoice, ct: ct);
            await shared.FlushAsync(ct);
            await journal.Write(order, ct);
        };

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            raftLog =>
                raftLog
                    .AddMiddleware<LinksToken>()
                    .AddHandler<Application.Work, string, string>(static o =>
                        Application.Configure(o, static o => (o.AttemptsMax, o.DeadLetterTopic) = (1, "orders.dlq"))
                    )
                    .Services.AddSingleton(work)
        );

        await journal.HasAsync("valid");
        Assert.Equal(["refused:1"], await broker.DeadLettersAsync());
    }

    [Fact]
    public async Task Middleware_decides_the_outcome_and_only_the_last_successful_call_has_output()
    {
        await using var broker = await Records.StartBrokerAsync(
            "filtered",
            "swallowed",
            "translated",
            "cancelled",
            "twice",
            "undone",
            "unreadable",
            "good"
        );
        Func<ConsumedRecord<string, string>, IRecordOutput, CancellationToken, ValueTask> work = static (
            r,
            output,
            ct
        ) =>
        {
            output.Add("invoices", r.Key, r.Value);
            ct.ThrowIfCancellationRequested();
            return r.Value == "swallowed" ? throw new IOException() : ValueTask.CompletedTask;
        };

        await using (await Application.StartAsync(broker.BootstrapServers, shutdownTime: null, raftLog => raftLog
                    .AddMiddleware<Swallows>()
                    .AddMiddleware<ActsOnValue>()
                    .AddExactlyOnceHandler<Application.Transform, string, string>(static o =>
                        Application.Configure(o, static o =>
                        {
                            (o.DeadLetterTopic, o.AttemptsMax, o.ValueDeserializer) = (
                                "orders.dlq",
                                2,
                                new FailingDeserializer()
                            );
                            o.RetryRules =
                            [
                                RetryRule.DeadLetter<NotSupportedException>(),
                                RetryRule.Skip<FormatException>(),
                            ];
                        })
                    )
                    .Services.AddSingleton(work)))
        {
            await Waiting.UntilAsync(async () => await broker.CommittedAsync() == 8);
        }

        await Waiting.UntilAsync(async () =>
            (await broker.ReadAsync("invoices")).Contains("good") && (await broker.DeadLettersAsync()).Count >= 2
        );
        Assert.Equal(["twice", "good"], await broker.ReadAsync("invoices"));
        Assert.Equal(["translated:1", "cancelled:2"], await broker.DeadLettersAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_that_middleware_has_abandoned_does_not_change_the_output(bool fails)
    {
        await using var broker = await Records.StartBrokerAsync("one");
        var (finishFirst, calls) = (new TaskCompletionSource(), 0);
        Func<ConsumedRecord<string, string>, IRecordOutput, CancellationToken, ValueTask> work = async (r, output, _) =>
        {
            var call = ++calls;
            output.Add("invoices", r.Key, $"call {call}");
            if (call > 1)
                return;
            await finishFirst.Task;
            if (fails)
                throw new IOException();
        };

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            raftLog =>
                raftLog
                    .AddMiddleware<AbandonsFirstCall>()
                    .AddMiddleware<LinksToken>()
                    .AddExactlyOnceHandler<Application.Transform, string, string>(static o =>
                        Application.Configure(o, null)
                    )
                    .Services.AddSingleton(work)
                    .AddSingleton(finishFirst)
        );

        await Waiting.UntilAsync(async () => (await broker.ReadAsync("invoices")).Count > 0);
        Assert.Equal(["call 2"], await broker.ReadAsync("invoices"));
    }

    [Fact]
    public async Task Middleware_without_a_required_service_or_its_handler_fails_startup()
    {
        await using var broker = await Records.StartBrokerAsync();

        Assert.Contains(
            nameof(Steps),
            await FailureAsync(static raftLog => raftLog.AddMiddleware<Inner>()),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "AddMiddleware<Swallows, FailsOnce>: FailsOnce is not a handler of this cluster.",
            await FailureAsync(static raftLog => raftLog.AddMiddleware<Swallows, FailsOnce>()),
            StringComparison.Ordinal
        );

        async Task<string> FailureAsync(Func<RaftLogBuilder, RaftLogBuilder> add) =>
            (
                await Assert.ThrowsAsync<InvalidOperationException>(() =>
                    Application.StartAsync(broker.BootstrapServers, shutdownTime: null, raftLog =>
                        add(raftLog)
                            .AddHandler<Application.Work, string, string>(static o => Application.Configure(o, null))
                            .Services.AddSingleton<Func<ConsumedRecord<string, string>, CancellationToken, ValueTask>>(
                                new Journal().Write
                            )
                    )
                )
            ).Message;
    }

    /// <summary>The steps of one scope.</summary>
    internal sealed class Steps : List<string>;

    internal sealed class FailsOnce(Steps steps, ConcurrentQueue<string> traces) : IRecordHandler<string, string>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct)
        {
            steps.Add("handler");
            return traces.IsEmpty ? throw new IOException() : ValueTask.CompletedTask;
        }
    }

    internal sealed class Outer(Steps steps, ConcurrentQueue<string> traces) : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            steps.Add(
                $"{context.HandlerType.Name} {context.GroupId} {context.Records.Single().Value} {context.Attempt}"
            );
            try
            {
                await next(ct);
            }
            finally
            {
                traces.Enqueue(string.Join(", ", steps));
            }
        }
    }

    internal sealed class Inner(Steps steps) : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            steps.Add("inner");
            await next(ct);
            steps.Add("inner done");
        }
    }

    internal sealed class Swallows : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            try
            {
                await next(ct);
            }
            catch (IOException)
            {
                // The record counts as done.
            }
        }
    }

    internal sealed class AbandonsFirstCall(TaskCompletionSource finishFirst) : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            var first = next(ct).AsTask();
            await next(ct);
            finishFirst.SetResult();
            await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    internal sealed class LinksToken : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(ct);
            await next(linked.Token);
        }
    }

    internal sealed class ActsOnValue : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            var value = context.Records[0].Value as string;
            if (value == "filtered")
                return;
            await next(value == "cancelled" ? new CancellationToken(canceled: true) : ct);
            if (value == "twice")
                await next(ct);
            if (value == "translated")
                throw new NotSupportedException();
            if (value == "undone")
                throw new IOException();
        }
    }
}
