using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Brokers;

public class ResetFaultsTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    [Theory]
    [InlineData("first")]
    [InlineData("second")]
    public async Task An_unused_fault_does_not_reach_the_next_test(string topic)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var client = broker.Connect();
        await using var producer = client.CreateProducer<string, string>(
            new() { DeliveryTimeout = TimeSpan.FromMinutes(1) }
        );

        var sent = await producer.SendAsync(topic, "k", "v", ct: ct);
        broker.Proxy.Plan(ApiKey.Produce, [.. Enumerable.Repeat(Fault.RespondNotLeader, 10_000)]);

        Assert.Equal(0, sent.Offset);
    }
}
