using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Transactions;

public abstract class ProducerInterfaceTests(BrokerUnderTest broker) : TransactionTestBase(broker, isV2: true)
{
    [Theory]
    [InlineData(typeof(Producer<string, int>), typeof(IRaftLogProducer<string, int>))]
    [InlineData(typeof(Transaction<string, int>), typeof(IRaftLogTransaction<string, int>))]
    public void The_interface_has_every_public_method_of_its_class(Type type, Type contract) =>
        Assert.Equal(
            type.GetMethods()
                .Where(m => m.DeclaringType == type)
                .Select(static m => m.Name)
                .Order(StringComparer.Ordinal),
            contract
                .GetMethods()
                .Select(static m => m.Name)
                .Append(nameof(IAsyncDisposable.DisposeAsync))
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public async Task A_transaction_runs_through_the_interfaces()
    {
        await CommitThroughAsync(NewProducer());

        Assert.Equal("a b", await ReadSettledAsync());
    }

    private async Task CommitThroughAsync<TProducer>(TProducer producer)
        where TProducer : IRaftLogProducer<string, string>
    {
        await using var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.EnqueueAsync(Name, "k", "a", ct: Ct);
        await transaction.As<int, string>().SendAsync(Name, 1, "b", ct: Ct);
        await transaction.CommitAsync(Ct);
        Assert.Equal(TransactionOutcome.Committed, transaction.Outcome);
    }
}

public class ProducerInterfaceTestsOnRaftLog(RaftLogBroker broker)
    : ProducerInterfaceTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ProducerInterfaceTestsOnKafka(KafkaBroker broker) : ProducerInterfaceTests(broker);
