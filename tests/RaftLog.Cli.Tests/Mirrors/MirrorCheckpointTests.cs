using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>What a standby's checkpoints hold back, and what a forced promotion leaves.</summary>
[Slow(SlowBecause.RealTime)]
public class MirrorCheckpointTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_trim_waits_for_the_offsets_of_the_groups_that_finished_its_records()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 10);
        await pair.CreateAsync("invoices", records: 0);
        await pair.CommitAtSourceAsync("billing", "orders", 2);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await using var producer = pair.Source.Client.CreateProducer<string, string>(
            new() { TransactionalId = "billing", TransactionTimeout = TimeSpan.FromMinutes(10) }
        );
        var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendAsync("invoices", "k", "open", ct: Ct);

        await pair.CommitAtSourceAsync("billing", "orders", 8);
        await pair.AtSource.DoAsync("topic trim orders --before @8 --yes");
        await pair.WriteAsync("orders", records: 1);

        await Waiting.UntilAsync(async () => (await MirrorPair.ReadAsync(pair.Target, "orders")).Count == 11);
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await transaction.CommitAsync(Ct);
        await pair.AwaitOffsetsAsync("orders");
        var offsets = await pair.Target.Client.Admin.ListGroupOffsetsAsync("billing", Ct);
        Assert.Equal(8, offsets[new TopicPartition("orders", 0)]);
        await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            status.Items[0].GetProperty("checkpointAt").ToString().Length > 0
        );
    }

    [Fact]
    public async Task A_queue_continues_at_its_first_unfinished_record()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 5);
        await pair.AtSource.DoAsync("queue create workers jobs --from @3");
        await pair.MirrorAsync();
        await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            status.Items[0].GetProperty("groups").ToString() == "1"
        );

        await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");

        await using var consumer = pair.Target.Client.CreateShareConsumer(
            new ShareConsumerOptions<string, string> { GroupId = "workers", Topics = ["jobs"] }
        );
        Assert.Equal(
            [3, 4],
            await consumer.ReadAsync(Ct).Take(2).Select(static each => each.Record.Offset).ToListAsync(Ct)
        );
    }
}
