using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Producing;

/// <summary>Large records of a producer without RequestBytesMax.</summary>
public class RequestLimitTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_leaders_limit_decides_and_a_failed_lookup_fails_no_record(bool firstLookupFails)
    {
        await using var proxy = new FaultProxy();
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Alter = options =>
                {
                    options.Listeners[0].Advertised = proxy.Address;
                    options.Network.RequestBytesMax = 10_000;
                },
            },
            Ct
        );
        proxy.Broker = broker.KafkaEndpoint;
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = proxy.Address, RetryBackoff = TimeSpan.FromMilliseconds(10) }
        );
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, byte[]>(new() { UncheckedBytesMax = 1000 });
        if (firstLookupFails)
            proxy.Plan(ApiKey.DescribeConfigs, Fault.CutBeforeRequest);

        Assert.Equal(0, (await producer.SendAsync(topic, "k", new byte[5000], ct: Ct)).Offset);
        var (tooLarge, small) = (
            producer.SendAsync(topic, "k", new byte[100_000], ct: Ct).AsTask(),
            producer.SendAsync(topic, "k", [], ct: Ct).AsTask()
        );

        Assert.Equal(ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<RaftLogException>(() => tooLarge)).ErrorCode);
        Assert.Equal(1, (await small).Offset);
    }
}
