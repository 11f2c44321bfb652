using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Connections;

public class ThrottleTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_throttled_producer_sends_its_next_request_only_after_the_throttle_time()
    {
        var clock = new FakeTimeProvider(TimeProvider.System.GetUtcNow());
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, []);
        var quota = new Dictionary<string, double?> { ["producer_byte_rate"] = 10_000 };
        await admin.Admin.AlterQuotasAsync(new() { ClientId = new("throttled") }, quota, Ct);
        await using var client = broker.Connect(o => (o.ClientId, o.TimeProvider) = ("throttled", clock));
        await using var producer = client.CreateProducer<string, byte[]>(new() { Linger = TimeSpan.Zero });
        while (client.Core.Services.ProduceThrottle == TimeSpan.Zero)
            await SendAsync(bytes: 10_000);
        var (throttledUntil, sentAt) = (
            clock.GetUtcNow() + client.Core.Services.ProduceThrottle,
            DateTimeOffset.MinValue
        );
        broker.Proxy.OnRequest = (api, _) => sentAt = api == ApiKey.Produce ? clock.GetUtcNow() : sentAt;

        await SendAsync(bytes: 1);

        Assert.InRange(sentAt, throttledUntil, DateTimeOffset.MaxValue);

        async Task SendAsync(int bytes)
        {
            var send = producer.SendAsync(topic, "k", new byte[bytes], ct: Ct).AsTask();
            await clock.AdvanceUntilAsync(ClockSteps.Small * 5, () => send.IsCompleted);
            await send;
        }
    }
}
