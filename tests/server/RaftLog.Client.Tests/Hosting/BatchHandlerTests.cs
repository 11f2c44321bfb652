using System.Collections.Concurrent;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Hosting;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Batch handlers: their limits, and the isolation of records that fail.</summary>
public sealed class BatchHandlerTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(10);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Full_batches_are_committed_and_an_incomplete_one_comes_by_time_after_a_restart()
    {
        await using var broker = await Records.StartBrokerAsync("a", "b", "c", "d", "e");
        var batches = new ConcurrentQueue<string>();

        await using (await Application.StartBatchesAsync(broker.BootstrapServers, maxRecords: 2, Collect))
            await Waiting.UntilAsync(() => batches.Count == 2);
        Assert.Equal(4, await broker.CommittedAsync());
        await using (
            await Application.StartBatchesAsync(broker.BootstrapServers, maxRecords: 2, Collect, maxWait: Short)
        )
            await Waiting.UntilAsync(() => batches.Count == 3);

        Assert.Equal(["ab", "cd", "e"], batches);
        Assert.Equal(5, await broker.CommittedAsync());

        ValueTask Collect(IReadOnlyList<ConsumedRecord<string, string>> batch)
        {
            batches.Enqueue(string.Concat(batch.Select(static r => r.Value)));
            return ValueTask.CompletedTask;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task Only_the_failing_records_are_dead_lettered_or_skipped_and_their_neighbours_keep_their_order(
        int maxRecords
    )
    {
        await using var broker = await Records.StartBrokerAsync(
            "poison",
            "a",
            "b",
            "unreadable",
            "c",
            "d",
            "duplicate",
            "e",
            "poison",
            "f"
        );
        var journal = new Journal();

        await using (
            await Application.StartBatchesAsync(
                broker.BootstrapServers,
                maxRecords,
                batch =>
                    Has(batch, "poison") ? throw new IOException()
                    : Has(batch, "duplicate") ? throw new ArgumentException("duplicate")
                    : journal.WriteAll(batch),
                static o =>
                    (o.DeadLetterTopic, o.AttemptsMax, o.ValueDeserializer, o.RetryRules) = (
                        "orders.dlq",
                        2,
                        new FailingDeserializer(),
                        [RetryRule.Skip<ArgumentException>()]
                    )
            )
        )
        {
            await journal.HasAsync("f");
        }

        Assert.Equal(["a", "b", "c", "d", "e", "f"], journal.Values);
        Assert.Equal(["poison:2", "unreadable:1", "poison:2"], await broker.DeadLettersAsync());
        Assert.Equal(10, await broker.CommittedAsync());
    }

    [Fact]
    public async Task A_record_that_keeps_failing_stops_only_its_partition_and_calls_never_overlap()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1, ["returns"] = 1 } },
            Cancel
        );
        await broker.SendAsync("orders", "a", "poison", "b");
        await broker.SendAsync("returns", "x");
        var (journal, repaired, running, overlaps) = (new Journal(), new TaskCompletionSource(), 0, 0);
        await using var application = await Application.StartBatchesAsync(
            broker.BootstrapServers,
            maxRecords: 4,
            async batch =>
            {
                if (Interlocked.Increment(ref running) > 1)
                    Interlocked.Increment(ref overlaps);
                await broker.CommittedAsync();
                Interlocked.Decrement(ref running);
                if (Has(batch, "poison") && !repaired.Task.IsCompleted)
                    throw new IOException("no space");
                await journal.WriteAll(batch);
            },
            static o => (o.Topics, o.AttemptsMax) = (["orders", "returns"], 1),
            Short
        );
        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()).Description!.StartsWith(
                "Batches: orders-0 is stalled at offset 1",
                StringComparison.Ordinal
            )
        );

        await broker.SendAsync("orders", "c");
        await broker.SendAsync("returns", "y");
        await journal.HasAsync("y");
        Assert.Equal(["a", "x", "y"], journal.Values.Order());
        repaired.SetResult();
        await journal.HasAsync("c");

        Assert.Equal(["poison", "b", "c"], journal.Values[3..]);
        Assert.Equal(0, overlaps);
        Assert.Equal(HealthStatus.Healthy, (await application.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task Shutdown_waits_for_the_running_part_of_a_split_batch_and_commits_no_further()
    {
        await using var broker = await Records.StartBrokerAsync("a", "b", "c", "d");
        var (journal, begun, release) = (new Journal(), new TaskCompletionSource(), new TaskCompletionSource());
        await using var application = await Application.StartBatchesAsync(
            broker.BootstrapServers,
            maxRecords: 4,
            async batch =>
            {
                if (batch.Count == 4)
                    throw new IOException();
                begun.TrySetResult();
                await release.Task.WaitAsync(Cancel);
                await journal.WriteAll(batch);
            },
            static o => o.StuckAfter = TimeSpan.FromTicks(1)
        );
        await begun.Task.WaitAsync(Cancel);
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Degraded);

        var stopping = application.StopAsync();
        await application.BeginsToStopAsync();
        release.SetResult();
        await stopping;

        Assert.Equal(["a", "b"], journal.Values);
        Assert.Equal(2, await broker.CommittedAsync());
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_rebalance_hands_over_a_waiting_record_without_repeating_the_records_before_it()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 2 } }, Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        for (var i = 0; i < 6; i++)
            await producer.SendAsync(
                "orders",
                "key",
                i / 2 == 1 ? "poison" : $"{i}",
                new RecordOptions { Partition = i % 2 },
                Cancel
            );
        var (first, second) = (new Journal(), new Journal());
        await using var failing = await Application.StartBatchesAsync(
            broker.BootstrapServers,
            maxRecords: 6,
            batch => Has(batch, "poison") ? throw new IOException() : first.WriteAll(batch),
            static o => o.RetryBackoff = o.RetryBackoffMax = TimeSpan.FromHours(1)
        );
        await first.HasAsync("0", "1");

        await using var healthy = await Application.StartBatchesAsync(
            broker.BootstrapServers,
            maxRecords: 2,
            second.WriteAll
        );
        await Waiting.UntilAsync(() => second.Values.Length >= 2);

        Assert.Equal(["0", "1"], first.Values.Order());
        Assert.True(second.Values is ["poison", "4" or "5"], string.Join(' ', second.Values));
    }

    [Fact]
    public async Task An_outage_fails_the_health_check_while_its_batch_is_still_being_split()
    {
        await using var broker = await Records.StartBrokerAsync("a", "b", "c", "d");
        var (journal, deserializer) = (new Journal(), new SlowOutage());
        await using var application = await Application.StartBatchesAsync(
            broker.BootstrapServers,
            maxRecords: 4,
            journal.WriteAll,
            o => o.ValueDeserializer = deserializer
        );

        await deserializer.SecondAttempt.Task.WaitAsync(Cancel);
        var health = await application.CheckHealthAsync();
        deserializer.End.SetResult();

        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("orders-0 is stalled at offset 0", health.Description, StringComparison.Ordinal);
        await Waiting.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Healthy);
        Assert.Equal(["a", "b", "c", "d"], journal.Values);
    }

    [Fact]
    public async Task Invalid_options_fail_startup()
    {
        await using var broker = await Records.StartBrokerAsync();

        var empty = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Application.StartBatchesAsync(broker.BootstrapServers, maxRecords: 0, new Journal().WriteAll)
        );
        var concurrent = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Application.StartBatchesAsync(broker.BootstrapServers, maxRecords: 1, new Journal().WriteAll, static o =>
                o.Processing.MaxConcurrency = 4
            )
        );

        Assert.StartsWith(
            "AddBatchHandler<Batches, String, String>: MaxRecords",
            empty.Message,
            StringComparison.Ordinal
        );
        Assert.Contains("Processing does not apply to a batch handler", concurrent.Message, StringComparison.Ordinal);
    }

    private static bool Has(IReadOnlyList<ConsumedRecord<string, string>> batch, string value) =>
        batch.Any(r => r.Value == value);

    /// <summary>Times out in the first attempt. Later attempts wait for the end of the outage.</summary>
    private sealed class SlowOutage : IAsyncRecordDeserializer<string>
    {
        private int _calls;

        internal TaskCompletionSource SecondAttempt { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask<string> DeserializeAsync(
            ReadOnlyMemory<byte> data,
            SerializationContext context,
            CancellationToken ct
        )
        {
            if (Interlocked.Increment(ref _calls) == 1)
                throw new TimeoutException("The registry does not respond.");
            SecondAttempt.TrySetResult();
            await End.Task.WaitAsync(ct);
            return Serdes.String.Deserialize(data.Span, context);
        }
    }
}
