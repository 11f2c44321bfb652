using System.Text;
using Confluent.Kafka;

namespace RaftLog.Server.Tests.Compatibility;

/// <summary>librdkafka's transactions. Topic, transactional id and group of a test have one name.</summary>
public sealed class TransactionTests(DiskBroker broker) : IClassFixture<DiskBroker>
{
    [Fact]
    public async Task Only_read_uncommitted_consumers_see_aborted_or_open_transactions()
    {
        using var producer = await BeginAsync("isolated");

        await WriteAsync(producer, "isolated", "aborted");
        producer.AbortTransaction(Client.WaitMax);
        await WriteAsync(producer, "isolated", "committed");
        producer.CommitTransaction(Client.WaitMax);
        await WriteAsync(producer, "isolated", "open");

        Assert.Equal(["2 committed"], Read("isolated", IsolationLevel.ReadCommitted));
        Assert.Equal(["0 aborted", "2 committed", "4 open"], Read("isolated", IsolationLevel.ReadUncommitted));
    }

    [Fact]
    public async Task A_successor_aborts_what_its_predecessor_left_open_and_fences_it()
    {
        using var zombie = await BeginAsync("fenced");
        await WriteAsync(zombie, "fenced", "zombie");

        using var successor = Producer("fenced");
        await WriteAsync(successor, "fenced", "successor");
        var rejected = Assert.Throws<KafkaException>(() => zombie.CommitTransaction(Client.WaitMax));
        successor.CommitTransaction(Client.WaitMax);

        Assert.Equal(ErrorCode.Local_Fenced, rejected.Error.Code);
        Assert.Equal(["2 successor"], Read("fenced", IsolationLevel.ReadCommitted));
    }

    [Fact]
    public async Task A_transaction_with_records_and_offsets_stays_open_through_a_restart()
    {
        using var producer = await BeginAsync("restarted");
        using var consumer = Client.Consumer(broker.Bootstrap, static c => c.GroupId = "restarted");
        await WriteAsync(producer, "restarted", "kept");
        producer.SendOffsetsToTransaction(
            [new TopicPartitionOffset("restarted", 0, 7)],
            consumer.ConsumerGroupMetadata,
            Client.WaitMax
        );

        await broker.RestartAsync();
        Assert.Empty(Client.ReadToEnd(broker.Bootstrap, "restarted"));
        producer.CommitTransaction(Client.WaitMax);

        Assert.Equal(["0 kept"], Read("restarted", IsolationLevel.ReadCommitted));
        Assert.Equal(7, consumer.Committed([new TopicPartition("restarted", 0)], Client.WaitMax).Single().Offset.Value);
    }

    [Fact]
    public void A_timeout_above_the_brokers_limit_is_rejected_permanently()
    {
        using var producer = Client.Producer(broker.Bootstrap, static c =>
            (c.TransactionalId, c.TransactionTimeoutMs) = ("patient", 3_600_000)
        );

        var rejected = Assert.Throws<KafkaException>(() => producer.InitTransactions(Client.WaitMax));

        Assert.Equal((ErrorCode.InvalidTransactionTimeout, true), (rejected.Error.Code, rejected.Error.IsFatal));
    }

    private static async Task WriteAsync(IProducer<byte[]?, byte[]?> producer, string topic, string value)
    {
        producer.BeginTransaction();
        await producer.ProduceAsync(topic, new Message<byte[]?, byte[]?> { Value = Encoding.UTF8.GetBytes(value) });
    }

    private async Task<IProducer<byte[]?, byte[]?>> BeginAsync(string name)
    {
        await Client.CreateTopicAsync(broker.Bootstrap, name);
        return Producer(name);
    }

    private IProducer<byte[]?, byte[]?> Producer(string name)
    {
        var producer = Client.Producer(broker.Bootstrap, c => c.TransactionalId = name);
        producer.InitTransactions(Client.WaitMax);
        return producer;
    }

    private IEnumerable<string> Read(string topic, IsolationLevel isolation) =>
        Client
            .ReadToEnd(broker.Bootstrap, topic, recordsMin: 1, configure: c => c.IsolationLevel = isolation)
            .Select(static record => $"{record.Offset.Value} {Encoding.UTF8.GetString(record.Message.Value ?? [])}");
}
