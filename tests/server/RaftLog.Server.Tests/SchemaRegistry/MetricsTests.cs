using RaftLog.Testing;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class MetricsTests
{
    [Fact]
    public async Task Requests_are_counted_by_route_and_the_leader_reports_the_contents()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Alter = static options => options.SchemaRegistry.MemoryMax = 1 << 20 },
            Cancel
        );
        var api = new Rest(broker.SchemaRegistryUrl);
        await api.RegisterAsync("a", RecordOf(), "id 1 v1");
        await api.RegisterAsync("b", RecordOf(), "id 1 v1");
        await api.RegisterAsync("b", RecordOf("x"), "error 409");
        await api.ExpectAsync("GET /anything", "error 404");

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var scrape = await http.GetStringAsync($"http://{broker.AdminEndpoint}/metrics", Cancel);

        Assert.All(
            [
                "requests_total{route='POST /subjects/{subject}/versions',status='200'} 2",
                "requests_total{route='POST /subjects/{subject}/versions',status='409'} 1",
                "requests_total{route='unknown',status='404'} 1",
                "request_duration_seconds_count{route='POST /subjects/{subject}/versions'} 3",
                "schemas 1",
                "subjects 2",
                "memory_max_bytes 1048576",
            ],
            line => Assert.Contains("raftlog_schema_registry_" + Quoted(line), scrape.Split('\n'))
        );
        Assert.Matches("raftlog_schema_registry_memory_bytes [1-9]", scrape);
    }
}
