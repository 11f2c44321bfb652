using System.Text.Json;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.Tests.Integration;

/// <summary>A broker whose metadata is below a needed format level, during an upgrade or while it restarts.</summary>
public class SchemaRegistryLevelTests
{
    [Fact]
    public async Task Changes_are_rejected_and_forwarded_requests_get_a_retriable_error()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var broker = await StartAsync(ClusterFeatures.SchemasLevel - 1);
        var topic = new NewTopic
        {
            Name = "t",
            Id = broker.Member.Metadata.NewTopicId(),
            Configs = [new(TopicConfigs.ValueSchemaValidation, "true")],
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

    [Theory]
    [InlineData("""edition = "2026"; message A {}""", "Edition 2026")]
    [InlineData(
        """edition = "2023"; import "google/protobuf/java_features.proto"; message A {}""",
        "java_features.proto"
    )]
    [InlineData("""syntax = "proto3"; import "confluent/type/variant.proto"; message A {}""", "variant.proto")]
    [InlineData("message A { option message_set_wire_format = true; extensions 4 to max; }", "field number")]
    [InlineData("""edition = "2024"; message A { extensions 4 to max; }""", null)]
    public async Task A_schema_that_the_previous_release_cannot_parse_waits_for_the_level(string schema, string? syntax)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var broker = await StartAsync(ClusterFeatures.ProtobufFeaturesLevel - 1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var response = await http.PostAsJsonAsync(
            $"{broker.SchemaRegistryUrl}/subjects/s/versions",
            new { schemaType = "PROTOBUF", schema },
            ct
        );

        Assert.Contains(
            syntax is null ? "\"id\":1" : $"{syntax} needs format level 7",
            await response.Content.ReadAsStringAsync(ct),
            StringComparison.Ordinal
        );
    }

    private static Task<BrokerServer> StartAsync(int formatLevel) =>
        BrokerServer.StartAsync(
            new()
            {
                Node = { DataDir = NodeOptions.InMemoryDataDir },
                Admin = { Port = 0 },
                SchemaRegistry = { Port = 0 },
                Listeners = [new() { Port = 0 }],
            },
            new() { FormatLevelMax = formatLevel },
            TestContext.Current.CancellationToken
        );
}
