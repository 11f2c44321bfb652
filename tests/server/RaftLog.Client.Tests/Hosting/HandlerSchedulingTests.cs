using static RaftLog.Client.Tests.Hosting.Records;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>The effect of one key on the others, in retries and in an orderly stop.</summary>
public sealed class HandlerSchedulingTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_record_that_waits_for_a_retry_holds_no_worker()
    {
        await using var broker = await StartBrokerAsync();
        await broker.SendKeyedAsync("a!", "b!", "c!", "a2", "d1", "e1");
        var journal = new Journal();

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            (order, ct) => order.Value is [_, '!'] ? throw new TimeoutException() : journal.Write(order, ct),
            static o => (o.Processing.MaxConcurrency, o.RetryBackoff, o.RetryBackoffMax) = (2, Hour, Hour)
        );

        await journal.HasAsync("d1", "e1");
        await application.StopAsync();
        Assert.DoesNotContain("a2", journal.Values);
        Assert.Equal(0, await broker.CommittedAsync());
    }

    [Fact]
    public async Task A_single_worker_keeps_the_order_of_its_partition_through_retries()
    {
        await using var broker = await StartBrokerAsync();
        await broker.SendKeyedAsync("a1", "b1");
        var (journal, attempts) = (new Journal(), 0);

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            (order, ct) => order.Key == "a" && ++attempts < 4 ? throw new TimeoutException() : journal.Write(order, ct),
            static o => o.Processing.MaxConcurrency = 1
        );

        await journal.HasAsync("a1", "b1");
        Assert.Equal(["a1", "b1"], journal.Values);
    }

    [Fact]
    public async Task An_orderly_stop_finishes_the_earlier_records_without_waiting_for_their_backoff()
    {
        await using var broker = await StartBrokerAsync();
        await broker.SendKeyedAsync("a1", "a2", "b1", "c1", "a3");
        var (journal, attempts) = (new Journal(), 0);
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            async (order, ct) =>
            {
                if (order.Key == "a" && ++attempts == 1)
                    throw new TimeoutException();

                // b1 occupies the second worker, so c1 starts only when a1 has begun its backoff.
                if (order.Key == "b")
                    await journal.HasAsync("c1");
                await journal.Write(order, ct);
            },
            static o => (o.Processing.MaxConcurrency, o.RetryBackoff, o.RetryBackoffMax) = (2, Hour, Hour)
        );
        await journal.HasAsync("b1");

        await application.StopAsync();

        Assert.Equal(["c1", "b1", "a1", "a2"], journal.Values);
        Assert.Equal(4, await broker.CommittedAsync());
    }
}
