using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>The GUIDs that records can carry instead of ids.</summary>
public sealed class GuidTests : BrokerTest
{
    [Fact]
    public async Task A_guid_does_not_change_its_meaning_when_a_referenced_version_is_replaced()
    {
        var first = await RegisterAndDeleteAsync(size: 4);

        Assert.NotEqual(first, await RegisterAndDeleteAsync(size: 8));
        Assert.Equal(first, await RegisterAndDeleteAsync(size: 4));
    }

    private async Task<Guid> RegisterAndDeleteAsync(int size)
    {
        await RegisterAsync("money", SchemaFormat.Avro, $"{{'type':'fixed','name':'Money','size':{size}}}");
        await RegisterAsync("order", SchemaFormat.Avro, "['null','Money']", new SchemaReference("Money", "money", 1));
        var version = await Api.SendAsync("GET /subjects/order/versions/1");
        foreach (var path in (string[])["order", "order?permanent=true", "money", "money?permanent=true"])
            await Api.ExpectAsync($"DELETE /subjects/{path}", "[1]");
        return version.GetProperty("guid").GetGuid();
    }
}
