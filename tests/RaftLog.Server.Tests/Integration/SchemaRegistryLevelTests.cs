using System.Text.Json;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// A broker whose metadata is below the registry's format level, during an upgrade or while it restarts.
/// </summary>
public class SchemaRegistryLevelTests
{
    [Fact]
    public async Task Changes_are_rejected_and_forwarded_requests_get_a_retriable_error()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var broker = await BrokerServer.StartAsync(
            new()
            {
                Node = { DataDir = NodeOptions.InMemoryDataDir },
                Admin = { Port = 0 },
                SchemaRegistry = { Port = 0 },
                Listeners = [new() { Port = 0 }],
            },
            new() { FormatLevelMax = ClusterFeatures.SchemasLevel - 1 },
            ct
        );
        var topic = new NewTopic
        {
            Name = "t",
            Id = broker.Member.Metadata.NewTopicId(),
            Configs = [new(SchemaValidationConfigs.Values, "true")],
        };

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var direct = await http.DeleteAsync($"{broker.SchemaRegistryUrl}/config", ct);
        var created = await broker.Member.Metadata.DecideAsync(
            machine => machine.DecideCreateTopics([topic], validateOnly: false),
            ct
        );

        Assert.Equal(ErrorCode.InvalidConfig, created[0].Error);
        Assert.Contains("needs format level 6", await direct.Content.ReadAsStringAsync(ct), StringComparison.Ordinal);
        Assert.Equal(503, await ForwardAsync("PUT", "/config"));
        Assert.Equal(503, await ForwardAsync("GET", "/schemas/ids/1"));

        async Task<int?> ForwardAsync(string method, string target)
        {
            var request = JsonSerializer.SerializeToUtf8Bytes(new { method, target });
            var response = await broker.Node.Calls.HandleAsync(
                broker.Node.Identity,
                (byte)PeerCallKind.SchemaRegistryRequest,
                request,
                ct
            );
            return JsonSerializer
                .Deserialize(response.Span, RegistryJson.Default.RegistryResponse)
                ?.Json.GetProperty("error_code")
                .GetInt32();
        }
    }
}
