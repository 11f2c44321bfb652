using RaftLog.Admin.Models;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>A caller that is further over its quota than the admin API can delay a response.</summary>
public sealed class ApiQuotaTests : IAsyncDisposable
{
    private readonly OidcBroker _broker = new();

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task A_produce_is_rejected()
    {
        var api = await StartInDebtAsync("producer_byte_rate");

        (await api.SendAsync("topics/t/records", """{"value":{"text":"x"}}""")).AssertProblem(429, "quota");

        Assert.Single((await api.GetAsync<RecordPage>("topics/t/records")).Items);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_read_does_not_report_the_end_of_the_topic()
    {
        var api = await StartInDebtAsync("consumer_byte_rate");

        (await api.SendAsync("topics/t/records")).AssertProblem(503, "throttled by a quota");
    }

    /// <summary>
    /// Writes and reads a record as a Kafka client, whose responses are not delayed. The caller shares its quota.
    /// </summary>
    private async Task<ApiClient> StartInDebtAsync(string quota)
    {
        await _broker.StartAsync();
        var root = _broker.As("root");
        await root.CreateAsync("t", partitions: 2);
        await root.PostAsync<ChangeReceipt>(
            "quotas",
            $$$"""{"entity":[{"type":"user","name":"ANONYMOUS"}],"set":{"{{{quota}}}":1}}"""
        );
        using var producer = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[0]);
        await producer.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("t", 0, Batches.Of(new string('x', 1000))),
            9
        );
        using var consumer = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[0]);
        await consumer.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("t", 0, 0), 11);
        return _broker.As("ANONYMOUS");
    }
}
