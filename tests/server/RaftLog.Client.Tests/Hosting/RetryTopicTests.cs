using System.Collections.Concurrent;
using RaftLog.Client.Hosting;
using static RaftLog.Client.Tests.Hosting.Records;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Retry topics, with each kind of handler that has them.</summary>
public sealed class RetryTopicTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Batch)]
    [InlineData(HandlerKind.ExactlyOnce)]
    public async Task A_record_passes_through_the_retry_topics_and_keeps_its_origin(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("valid", "unreadable", "failing");
        await broker.CreateTopicAsync("retry1", cancellationToken: Ct);
        await broker.CreateTopicAsync("retry2", cancellationToken: Ct);
        var (seen, delay) = (new ConcurrentDictionary<string, bool>(), TimeSpan.FromMilliseconds(1));
        await using var application = await AnyHandler.StartAsync(
            broker,
            kind,
            (order, _, _) =>
            {
                seen[$"{order.Topic}/{order.Offset}"] = true;
                return order.Value == "failing" ? throw new DriverException() : default;
            },
            new FailingDeserializer(),
            o => (o.InstanceId, o.RetryTopics) = ("one", [new("retry1", delay), new("retry2", delay)])
        );

        await Waiting.UntilAsync(async () => (await broker.DeadLettersAsync()).Count == 2);

        Assert.Equal(["unreadable:1", "failing:6"], await broker.DeadLettersAsync());
        Assert.Equal(["failing"], await broker.ReadAsync("retry2"));
        Assert.Equal(["orders/0", "orders/2"], seen.Keys.Order(StringComparer.Ordinal));
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var id = Primitives.KafkaUuid.ToKafkaString((await client.Admin.DescribeTopicAsync("orders", Ct)).Id);
        var headers = (await broker.ReadRecordsAsync("orders.dlq"))[1].Headers;
        Assert.Equal(
            ("orders", id, "2"),
            (
                headers.GetText(DeadLetterHeaders.Topic),
                headers.GetText(DeadLetterHeaders.TopicId),
                headers.GetText(DeadLetterHeaders.Offset)
            )
        );
    }

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Batch)]
    [InlineData(HandlerKind.ExactlyOnce)]
    public async Task A_record_that_waits_in_a_retry_topic_blocks_neither_others_nor_the_shutdown(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync("failing");
        await broker.CreateTopicAsync("retry", cancellationToken: Ct);
        var (journal, assigned, revoked) = (new Journal(), new ConcurrentBag<string>(), new ConcurrentBag<string>());
        await using var application = await AnyHandler.StartAsync(
            broker,
            kind,
            (order, _, ct) => order.Value == "failing" ? throw new DriverException() : journal.Write(order, ct),
            configure: o =>
            {
                (o.Topics, o.TopicPattern, o.RetryTopics) = ([], "order.", [new("retry", TimeSpan.FromHours(1))]);
                o.OnPartitionsAssigned = (change, _) => Note(assigned, change);
                o.OnPartitionsRevoked = (change, _) => Note(revoked, change);
            }
        );
        await Waiting.UntilAsync(async () => (await broker.ReadAsync("retry")).Count == 1);

        await broker.SendAsync("orders", "next");
        await journal.HasAsync("next");
        await application.StopAsync();

        Assert.Equal(2, await broker.CommittedAsync());
        Assert.Empty(await broker.DeadLettersAsync());
        Assert.Equal(["orders", "orders"], [.. assigned, .. revoked]);

        static ValueTask Note(ConcurrentBag<string> topics, PartitionsChange change)
        {
            foreach (var partition in change.Partitions)
                topics.Add(partition.Topic);
            return default;
        }
    }

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Batch)]
    [InlineData(HandlerKind.ExactlyOnce)]
    public async Task Due_records_of_a_retry_topic_do_not_wait_for_another_partition(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync();
        await broker.CreateTopicAsync("retry", partitions: 2, cancellationToken: Ct);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var (producer, journal) = (client.CreateProducer<string, string>(), new Journal());
        var (now, delay) = (TimeProvider.System.GetUtcNow(), TimeSpan.FromHours(1));
        foreach (var partition in new[] { 0, 1 })
        {
            await EnqueueAsync(partition, "overdue", now - (2 * delay));
            await EnqueueAsync(partition, "soon", now - delay + TimeSpan.FromSeconds(4));
            for (var i = 0; i < 20; i++)
                await EnqueueAsync(partition, "from a fast clock", now + TimeSpan.FromMinutes(partition));
        }

        await producer.FlushAsync(Ct);
        await using var application = await AnyHandler.StartAsync(
            broker,
            kind,
            (order, _, ct) => journal.Write(order, ct),
            configure: o => o.RetryTopics = [new("retry", delay)]
        );

        await Waiting.UntilAsync(() => journal.Values.Length == 4);
        await application.StopAsync();
        Assert.Equal(["overdue", "overdue", "soon", "soon"], journal.Values.Order(StringComparer.Ordinal));

        ValueTask<Delivery> EnqueueAsync(int partition, string value, DateTimeOffset timestamp) =>
            producer.EnqueueAsync("retry", "key", value, new() { Partition = partition, Timestamp = timestamp }, Ct);
    }
}
