using RaftLog.Client.Tests.Brokers;
using RaftLog.Client.Tests.Transactions;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Admin;

public abstract class TransactionAdminTests(BrokerUnderTest broker) : TransactionTestBase(broker, isV2: true)
{
    [Fact]
    public async Task A_fenced_producers_transaction_is_aborted_and_cannot_commit()
    {
        await using var producer = NewProducer();
        await using var transaction = await WriteAsync(producer, "a", "b");

        await Client.Admin.FenceProducerAsync(Name, Ct);

        await Assert.ThrowsAsync<RaftLogException>(async () => await transaction.CommitAsync(Ct));
        Assert.Equal("", await ReadSettledAsync());
    }

    [Fact]
    public async Task Fencing_an_unknown_transactional_id_does_not_create_it()
    {
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => Client.Admin.FenceProducerAsync(Name, Ct));

        Assert.Equal(ErrorCode.TransactionalIdNotFound, failure.ErrorCode);
    }

    [Fact]
    public async Task An_abort_ends_a_transaction_in_one_partition()
    {
        await using var producer = NewProducer();
        await using var transaction = await WriteAsync(producer, "a", "b");
        var open = Assert.Single((await Client.Admin.DescribeProducersAsync(Name, Ct))[0]);

        await Client.Admin.AbortTransactionAsync(new(Name, 0), open, Ct);

        await Waiting.UntilAsync(async () =>
            (await Client.Admin.DescribeProducersAsync(Name, Ct))[0][0].TransactionStartOffset is null
        );
        Assert.NotNull((await Client.Admin.DescribeProducersAsync(Name, Ct))[1][0].TransactionStartOffset);
        var beyond = await Assert.ThrowsAsync<RaftLogException>(() =>
            Client.Admin.AbortTransactionAsync(new(Name, 2), open, Ct)
        );
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, beyond.ErrorCode);
    }
}

public class TransactionAdminTestsOnRaftLog(RaftLogBroker broker)
    : TransactionAdminTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class TransactionAdminTestsOnKafka(KafkaBroker broker) : TransactionAdminTests(broker);
