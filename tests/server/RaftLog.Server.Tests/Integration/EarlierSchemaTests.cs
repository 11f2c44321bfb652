using System.Text.Json;
using RaftLog.Coordination.Schemas;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Protobuf schemas of release 0.2.0, which stored no layout, keep their ids.</summary>
public class EarlierSchemaTests
{
    private const string MapFirst = """syntax = "proto3"; message A { map<bool, bool> m = 1; message B {} }""";
    private const string MapLast = """syntax = "proto3"; message A { message B {} map<bool, bool> m = 1; }""";

    private readonly InMemoryRegistry _registry = new();

    [Fact]
    public async Task The_same_layout_gets_the_stored_id_and_another_layout_only_finds_it()
    {
        await StoreWithoutLayoutAsync();

        Assert.Equal(1, await IdOfAsync("old/versions", MapFirst));
        Assert.Equal(1, await IdOfAsync("other/versions", MapFirst));
        Assert.Equal(1, await IdOfAsync("old", MapLast));
        Assert.Equal(2, await IdOfAsync("old/versions", MapLast));
        Assert.Equal(2, await IdOfAsync("old", MapLast));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_producer_keeps_its_id_if_the_subject_is_read_only_or_has_a_later_version(bool isReadOnly)
    {
        await StoreWithoutLayoutAsync();
        if (isReadOnly)
            await _registry.DecideAsync(static image =>
                SchemaDecisions.SetMode(image, "", SubjectSettings.ReadOnly, isForced: false)
            );
        else
            await IdOfAsync("old/versions", MapFirst + " message C {}");

        Assert.Equal(1, await IdOfAsync("old/versions", MapLast));
    }

    [Fact]
    public async Task An_import_can_be_repeated_although_the_stored_text_has_another_layout()
    {
        await StoreWithoutLayoutAsync();
        await _registry.DecideAsync(static image =>
            SchemaDecisions.SetMode(image, "", SubjectSettings.Import, isForced: true)
        );

        Assert.Equal(1, await IdOfAsync("old/versions", MapLast, id: 1));
    }

    private async Task StoreWithoutLayoutAsync()
    {
        await IdOfAsync("old/versions", MapFirst);
        await _registry.DecideAsync(static image => new SchemaDecision<bool>(
            [new SchemaContentRecord(1, image.Schemas[1] with { Layout = null })],
            true
        ));
    }

    private async Task<int> IdOfAsync(string path, string schema, int? id = null)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                schemaType = "PROTOBUF",
                schema,
                id,
                version = id,
            }
        );
        var response = await _registry.SendAsync(
            new("POST", $"/subjects/{path}", Sender: null, body),
            TestContext.Current.CancellationToken
        );
        return response.Json.GetProperty("id").GetInt32();
    }
}
