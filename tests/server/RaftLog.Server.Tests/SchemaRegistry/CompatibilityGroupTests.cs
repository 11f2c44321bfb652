namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>The config <c>compatibilityGroup</c>.</summary>
public sealed class CompatibilityGroupTests : BrokerTest
{
    [Fact]
    public async Task A_schema_without_metadata_continues_the_group_of_the_version_before_it()
    {
        await Api.SendAsync("PUT /config/s", new { compatibilityGroup = "major" });
        await RegisterInGroupAsync("1", "string", "id 1 v1");
        await RegisterInGroupAsync("2", "int", "id 2 v2");

        await Api.RegisterAsync("s", "\"bytes\"", "error 409");
        await Api.RegisterAsync("s", "\"double\"", "id 3 v3");

        await RegisterInGroupAsync("2", "long", "error 409");
        await RegisterInGroupAsync("1", "bytes", "id 4 v4");
    }

    [Fact]
    public async Task A_version_cannot_be_deleted_while_a_later_version_takes_its_group_from_it()
    {
        await Api.SendAsync("PUT /config/s", new { compatibilityGroup = "major" });
        await RegisterInGroupAsync("1", "string", "id 1 v1");
        await RegisterInGroupAsync("2", "int", "id 2 v2");
        await Api.RegisterAsync("s", "\"long\"", "id 3 v3");

        await Api.ExpectAsync("DELETE /subjects/s/versions/2", "error 42205");

        foreach (var version in "132")
            await Api.ExpectAsync($"DELETE /subjects/s/versions/{version}", $"{version}");
    }

    private Task RegisterInGroupAsync(string major, string type, string expected) =>
        Api.ExpectAsync(
            "POST /subjects/s/versions",
            expected,
            new { schema = $"\"{type}\"", metadata = new { properties = new { major } } }
        );
}
