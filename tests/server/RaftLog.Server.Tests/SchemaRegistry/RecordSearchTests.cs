using RaftLog.Client;
using RaftLog.Testing;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>The admin API searches the JSON that it shows.</summary>
public class RecordSearchTests
{
    [Theory]
    [InlineData("oldest", "4711")]
    [InlineData("newest", "4711")]
    [InlineData("oldest", "1982-11-25")]
    public async Task A_search_pages_through_the_decoded_matches(string order, string search)
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, byte[]>();
        var admin = new Rest($"http://{broker.AdminEndpoint}");
        await new Rest(broker.SchemaRegistryUrl).RegisterAsync(
            "t-value",
            Quoted(
                "{'type':'record','name':'R','fields':[{'name':'n','type':'int'},{'name':'day','type':{'type':'int','logicalType':'date'}}]}"
            ),
            "id 1 v1"
        );
        byte[] prefix = [0, 0, 0, 0, 1];
        byte[] match = [0xCE, 0x49, 0xCE, 0x49];
        await producer.SendAsync("t", "key", [.. prefix, .. match], ct: Cancel);
        await producer.SendAsync("t", "key", [.. prefix, 0, 0], ct: Cancel);
        await producer.SendAsync("t", "key", match, new() { Headers = [new("__value_schema_id", prefix)] }, Cancel);

        List<string> offsets = [];
        var token = "";
        do
        {
            var page = await admin.SendAsync(
                $"GET /api/v1/topics/t/records?limit=1&order={order}&search={search}{token}"
            );
            offsets.AddRange(
                page.GetProperty("items").EnumerateArray().Select(static each => each.GetProperty("offset").ToString())
            );
            token = page.GetProperty("nextPageToken").GetString() is { } next ? $"&pageToken={next}" : null;
        } while (token is not null);

        Assert.Equal(["0", "2"], offsets.Order(StringComparer.Ordinal));
    }
}
