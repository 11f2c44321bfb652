using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Producing;

/// <summary>The linger is longer than a test may take, so a record that lingers is sent only by a flush.</summary>
public abstract class LingerTests(BrokerUnderTest broker)
{
    private static readonly ProducerOptions<string, int> LongLinger = new()
    {
        Linger = TimeSpan.FromHours(1),
        DeliveryTimeout = TimeSpan.FromDays(1),
    };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private int ProduceRequests => broker.Proxy.Requests.GetValueOrDefault(ApiKey.Produce);

    [Fact]
    public async Task Sends_that_are_awaited_one_at_a_time_do_not_linger_even_after_a_failure()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(partitions: 1, []);
        await using var producer = client.CreateProducer(LongLinger);

        Assert.Equal(0, (await SendAsync(producer, topic)).Offset);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            SendAsync(producer, topic, new() { Partition = -1 })
        );
        await Assert.ThrowsAsync<RaftLogException>(() =>
            SendAsync(producer, topic, new() { Headers = [new("large", new byte[2 << 20])] })
        );
        Assert.Equal(1, (await SendAsync(producer, topic)).Offset);
        Assert.Equal(2, (await SendAsync(producer, topic)).Offset);
    }

    [Fact]
    public async Task Enqueued_records_keep_their_linger_when_a_send_joins_their_batch()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(partitions: 2, []);
        await using var producer = client.CreateProducer(LongLinger);
        var enqueued = await producer.EnqueueAsync(topic, "k", 0, new() { Partition = 0 }, Ct);
        await SendAsync(producer, topic, new() { Partition = 1 });
        var before = ProduceRequests;

        var joining = SendAsync(producer, topic, new() { Partition = 0 });
        await client.Admin.DescribeTopicAsync(topic, Ct); // a round trip, in which a request would arrive

        Assert.Equal((before, false, false), (ProduceRequests, enqueued.IsCompleted, joining.IsCompleted));
        await producer.FlushAsync(Ct);
        Assert.Equal(1, (await joining).Offset);
    }

    [Fact]
    public async Task Each_round_of_concurrent_sends_stays_in_one_request()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(partitions: 1, []);
        await using var producer = client.CreateProducer(LongLinger);
        await SendAsync(producer, topic);
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);
        await RoundAsync();
        var before = ProduceRequests;

        for (var round = 0; round < 3; round++)
            await RoundAsync();

        Assert.Equal(before + 3, ProduceRequests);

        async Task RoundAsync()
        {
            var sends = Enumerable.Range(0, 10).Select(_ => SendAsync(producer, topic)).ToList();
            broker.Proxy.ReleaseHeldResponses();
            await producer.FlushAsync(Ct);
            await Task.WhenAll(sends);
        }
    }

    private static Task<RecordMetadata> SendAsync(
        Producer<string, int> producer,
        string topic,
        RecordOptions options = default
    ) => producer.SendAsync(topic, "k", 0, options, Ct).AsTask().WaitAsync(BrokerCluster.WaitTimeout, Ct);
}

public class LingerTestsOnRaftLog(RaftLogBroker broker) : LingerTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class LingerTestsOnKafka(KafkaBroker broker) : LingerTests(broker);
