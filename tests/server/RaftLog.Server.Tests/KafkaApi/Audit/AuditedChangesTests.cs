using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Audit;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

public sealed class AuditedChangesTests
{
    [Fact]
    public async Task Each_quota_change_is_audited_with_its_own_result()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        var request = new AlterClientQuotasRequest
        {
            Entries = [Entry("user"), Entry("user"), Entry("client-id", "user"), Entry("unknown")],
        };

        var response = await client.RoundTripAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(request, 1);

        Assert.Equal(
            [ErrorCode.InvalidRequest, ErrorCode.InvalidRequest, ErrorCode.None, ErrorCode.InvalidRequest],
            AuditedChanges.Of(request, response).Select(static row => row.Error)
        );
    }

    private static AlterClientQuotasRequest.EntryData Entry(params string[] types) =>
        new()
        {
            Entity =
            [
                .. types.Select(static type => new AlterClientQuotasRequest.EntityData
                {
                    EntityType = type,
                    EntityName = "shop",
                }),
            ],
            Ops = [new() { Key = "producer_byte_rate", Value = 1000 }],
        };
}
