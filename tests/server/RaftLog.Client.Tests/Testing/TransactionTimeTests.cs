using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Transaction timeouts, id expiry and compaction, as seen by the client.</summary>
public sealed class TransactionTimeTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_producer_recovers_from_a_transaction_timeout_and_from_transactional_id_expiry()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Transactions = { ["transactional.id.expiration.ms"] = "3600000" } },
            Cancel
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var producer = client.CreateProducer<string, string>(new() { TransactionalId = "till" });

        var slow = await WriteAsync(producer, "k", "slow");
        await broker.Time.AdvanceAsync(TimeSpan.FromMinutes(2));
        await Assert.ThrowsAsync<RaftLogException>(() => slow.CommitAsync(Cancel));
        await (await WriteAsync(producer, "k", "one")).CommitAsync(Cancel);
        await Waiting.UntilAsync(async () =>
            (await client.Admin.DescribeTransactionAsync("till", Cancel)).State == "CompleteCommit"
        );

        await broker.Time.AdvanceAsync(TimeSpan.FromHours(3));
        await Waiting.UntilAsync(async () => !await client.Admin.ListTransactionsAsync(Cancel).AnyAsync(Cancel));
        await using (var forgotten = await producer.BeginTransactionAsync(Cancel))
            await Assert.ThrowsAsync<RaftLogException>(async () =>
                await forgotten.SendAsync("orders", "k", "forgotten", ct: Cancel)
            );
        await (await WriteAsync(producer, "k", "two")).CommitAsync(Cancel);

        await Waiting.UntilAsync(async () => await broker.ReadAsync("orders") is ["one", "two"]);
    }

    [Fact]
    public async Task A_compacted_topic_is_read_to_its_end_with_the_last_committed_record_of_each_key()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                TopicDefaults =
                {
                    ["cleanup.policy"] = "compact",
                    ["max.compaction.lag.ms"] = "600000",
                    ["delete.retention.ms"] = "1000",
                },
            },
            Cancel
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var producer = client.CreateProducer<string, string>(new() { TransactionalId = "till" });
        (string Key, string? Value)[] records =
        [
            ("a", "old"),
            ("b", "deleted"),
            ("a", "new"),
            ("b", null),
            ("c", "only"),
        ];
        foreach (var (key, value) in records)
            await (await WriteAsync(producer, key, value)).CommitAsync(Cancel);
        await (await WriteAsync(producer, "a", "aborted")).AbortAsync(Cancel);

        var everything = client.CreateReader<string, string>("orders", new() { Isolation = Isolation.ReadUncommitted });
        await Waiting.UntilAsync(async () =>
        {
            await broker.Time.AdvanceAsync(TimeSpan.FromHours(1));
            return await everything.ReadAsync(Position.Earliest, Position.End, Cancel).CountAsync(Cancel) == 2;
        });

        var consumer = client.CreateConsumer<string, string>(new() { GroupId = "g", Partitions = [new("orders", 0)] });
        Assert.Equal(["new", "only"], await broker.ReadAsync("orders"));
        Assert.Equal([4, 8], await consumer.ReadAsync(Cancel).Take(2).Select(static r => r.Offset).ToListAsync(Cancel));
    }

    private static async Task<Transaction<string, string>> WriteAsync(
        Producer<string, string> producer,
        string key,
        string? value
    )
    {
        var transaction = await producer.BeginTransactionAsync(Cancel);
        await (
            value is null
                ? transaction.SendTombstoneAsync("orders", key, ct: Cancel)
                : transaction.SendAsync("orders", key, value, ct: Cancel)
        );
        return transaction;
    }
}
