using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Limits;

public sealed class ResponseMemoryTests
{
    [Fact]
    public async Task Without_memory_small_batches_are_served_and_a_large_one_gets_an_early_empty_response()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Connections = static limits => limits with { UnsentBytesHardMax = -1 } }
        );
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        await client.ProduceAsync("t", Batches.Of("small"));
        await client.ProduceAsync("t", Batches.Of(new string('x', 100_000)));

        Assert.Equal(["small"], (await FetchAsync(client, 0)).Only().Values());
        Assert.Empty((await FetchAsync(client, 1)).Responses);
    }

    [Fact]
    public async Task A_client_that_stops_reading_is_disconnected_when_others_need_the_memory()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Elsewhere the kernel may buffer the whole response.");
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Connections = static limits =>
                    limits with
                    {
                        UnsentBytesHardMax = 500_000,
                        SendBytesMax = 16 << 10,
                        SweepInterval = TimeSpan.FromMilliseconds(20),
                    },
            }
        );
        using var stalled = await RawClient.ConnectAsync(broker.EndPoint, receiveBufferBytes: 4096);
        await stalled.CreateTopicAsync("t");
        await stalled.ProduceAsync("t", Batches.Of(new string('x', 900_000)));

        await stalled.SendAsync(Batches.Fetch("t", 0, 0), 11);

        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Contains(ConnectionCloseReason.StalledReader));
        Assert.Equal(0, broker.Connections.UnsentBytes);
    }

    private static Task<FetchResponse> FetchAsync(RawClient client, long offset) =>
        client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("t", 0, offset, maxWaitMs: 3_600_000), 11);
}
