using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.Hosting;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>
/// Traces and metrics. Listeners are process-wide and cause headers to be added to records, so these tests run alone.
/// </summary>
[Collection(nameof(Alone))]
public sealed class TelemetryTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(HandlerKindTests.Kinds), MemberType = typeof(HandlerKindTests))]
    public async Task Baggage_goes_from_the_producer_to_the_handler(HandlerKind kind)
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static s => s.Name == RaftLogTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        await using var broker = await Records.StartBrokerAsync();
        using (var request = new Activity("request"))
        {
            request.AddBaggage("tenant", "t1").Start();
            await broker.SendAsync("orders", "one coffee");
        }

        var tenant = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var application = await AnyHandler.StartAsync(broker, kind, (_, _, _) =>
        {
            tenant.SetResult(Activity.Current?.GetBaggageItem("tenant"));
            return default;
        });

        Assert.Equal("t1", await tenant.Task.WaitAsync(Cancel));
    }

    [Fact]
    public async Task A_trace_goes_from_the_producer_through_the_record_to_the_handler_and_on()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static s => s.Name == RaftLogTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("traced", "key", "sent", ct: Cancel);
        await (await producer.EnqueueAsync("traced", "key", "enqueued", ct: Cancel));
        await Assert.ThrowsAsync<RaftLogException>(async () =>
            await producer.EnqueueAsync("not a topic", "key", "refused", ct: Cancel)
        );
        var (journal, failures, current) = (new Journal(), 1, new ConcurrentDictionary<string, ActivityTraceId>());

        await using (
            await Application.StartAsync(
                broker.BootstrapServers,
                async (r, ct) =>
                {
                    current[r.Value!] = Activity.Current!.TraceId;
                    if (failures-- > 0)
                        throw new TimeoutException("too late");
                    await journal.Write(r, ct);
                },
                static o => o.Topics = ["traced"]
            )
        )
        {
            await journal.HasAsync("sent", "enqueued");
        }

        var mine = spans.Where(static s => s.DisplayName.EndsWith(" traced", StringComparison.Ordinal)).ToArray();
        Assert.Equal(
            ["send traced", "create traced", "process traced", "process traced", "process traced"],
            mine.Select(static s => s.DisplayName)
        );
        var (send, create, failed, processed) = (mine[0], mine[1], mine[2], mine[3]);
        Assert.Equal([send.TraceId, create.TraceId], [current["sent"], current["enqueued"]]);
        Assert.Equal((ActivityKind.Producer, ActivityKind.Consumer), (send.Kind, processed.Kind));
        Assert.Equal(send.SpanId, Assert.Single(processed.Links).Context.SpanId);
        Assert.Equal(
            (ActivityStatusCode.Error, "System.TimeoutException"),
            (failed.Status, failed.GetTagItem("error.type"))
        );
        var rejected = Assert.Single(spans, static s => s.DisplayName == "create not a topic");
        Assert.Equal(
            (ActivityStatusCode.Error, "INVALID_TOPIC_EXCEPTION"),
            (rejected.Status, rejected.GetTagItem("error.type"))
        );
        Assert.Equal(
            [
                ("messaging.client.id", "raftlog"),
                ("messaging.destination.name", "traced"),
                ("messaging.destination.partition.id", "0"),
                ("messaging.kafka.offset", 0L),
                ("messaging.operation.name", "send"),
                ("messaging.operation.type", "send"),
                ("messaging.system", "kafka"),
            ],
            send.TagObjects.Select(static t => (t.Key, t.Value)).Order()
        );
        Assert.Equal(
            ("billing", 0L),
            (processed.GetTagItem("messaging.consumer.group.name"), processed.GetTagItem("messaging.kafka.offset"))
        );
    }

    [Fact]
    public async Task Each_attempt_at_a_batch_has_a_span_that_is_current_in_its_middleware()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static s => s.Name == RaftLogTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var broker = await Records.StartBrokerAsync("one", "two");
        var journal = new Journal();
        Func<IReadOnlyList<ConsumedRecord<string, string>>, ValueTask> work = batch =>
            batch.Count > 1 ? throw new TimeoutException() : journal.WriteAll(batch);

        await using (
            await Application.StartAsync(broker.BootstrapServers, shutdownTime: null, raftLog =>
                raftLog
                    .AddMiddleware<TagsSpan>()
                    .AddBatchHandler<Application.Batches, string, string>(
                        static o => Application.Configure(o, null),
                        new BatchOptions { MaxRecords = 2, MaxWait = TimeSpan.FromHours(1) }
                    )
                    .Services.AddSingleton(work)
            )
        )
        {
            await journal.HasAsync("two");
        }

        Assert.Equal(
            [
                ("one two", 2, ActivityStatusCode.Error),
                ("one", 1, ActivityStatusCode.Unset),
                ("two", 1, ActivityStatusCode.Unset),
            ],
            spans
                .Where(static s => s.DisplayName == "process orders")
                .Select(static s => (s.GetTagItem("values") as string, s.Links.Count(), s.Status))
        );
    }

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Batch)]
    [InlineData(HandlerKind.ExactlyOnce)]
    public async Task A_metric_counts_dead_letters(HandlerKind kind)
    {
        var topics = new ConcurrentQueue<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, l) =>
        {
            if (instrument.Name == "raftlog.client.handler.dead_letters")
                l.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, _, tags, _) =>
                topics.Enqueue(tags.ToArray().Single(static t => t.Key == "messaging.destination.name").Value)
        );
        listener.Start();
        await using var broker = await Records.StartBrokerAsync("failing", "valid");

        await using (
            await AnyHandler.StartAsync(broker, kind, static (order, _, _) =>
                order.Value == "failing" ? throw new TimeoutException() : default
            )
        )
            await Waiting.UntilAsync(() => !topics.IsEmpty);

        Assert.Equal(["orders"], topics);
    }

    [Fact]
    public async Task Metrics_count_sent_rejected_consumed_and_processed_records()
    {
        var counts = new ConcurrentDictionary<string, double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, l) =>
        {
            if (instrument.Meter.Name == RaftLogTelemetry.MeterName)
                l.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Count(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Count(instrument, 1, tags));
        listener.Start();
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["measured"] = 1 } }, Cancel);
        await broker.SendAsync("measured", "one", "two", "three");
        broker.Faults.FailNext("Produce", "TOPIC_AUTHORIZATION_FAILED");
        await Assert.ThrowsAsync<RaftLogException>(() => broker.SendAsync("measured", "four"));
        var (clock, timeout) = (new ClockAhead(), TimeSpan.FromMinutes(1));
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                RequestTimeout = TimeSpan.FromHours(1),
                TimeProvider = clock,
            }
        );
        await using var producer = client.CreateProducer<string, string>(new() { DeliveryTimeout = timeout });
        broker.Faults.FailNext("Produce", "NOT_ENOUGH_REPLICAS", times: 10_000);
        var expiring = producer.SendAsync("measured", "key", "five", ct: Cancel).AsTask();
        // A retry shows that the producer has received the first error.
        await Waiting.UntilAsync(() => broker.Faults.CountLeft("Produce") <= 10_000 - 2);
        clock.Ahead = timeout;
        await Assert.ThrowsAsync<RaftLogException>(() => expiring);
        var journal = new Journal();

        await using (
            await Application.StartAsync(broker.BootstrapServers, journal.Write, static o => o.Topics = ["measured"])
        )
            await journal.HasAsync("three");

        Assert.Equal(3, counts["messaging.client.sent.messages"]);
        Assert.Equal(1, counts["messaging.client.sent.messages TOPIC_AUTHORIZATION_FAILED"]);
        Assert.Equal(1, counts["messaging.client.operation.duration TOPIC_AUTHORIZATION_FAILED"]);
        Assert.Equal(1, counts["messaging.client.sent.messages NOT_ENOUGH_REPLICAS"]);
        Assert.Equal(3, counts["messaging.client.consumed.messages"]);
        Assert.Equal(3, counts["messaging.process.duration"]);

        void Count(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var all = tags.ToArray().ToDictionary();
            if (all["messaging.destination.name"] is not "measured")
                return;
            counts.AddOrUpdate(
                all.TryGetValue("error.type", out var error) ? $"{instrument.Name} {error}" : instrument.Name,
                value,
                (_, sum) => sum + value
            );
        }
    }

    internal sealed class TagsSpan : IHandlerMiddleware
    {
        public ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            Activity.Current?.SetTag("values", string.Join(' ', context.Records.Select(static r => r.Value)));
            return next(ct);
        }
    }

    private sealed class ClockAhead : TimeProvider
    {
        internal TimeSpan Ahead { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Ahead.TotalSeconds * TimestampFrequency);
    }
}
