using System.Net;
using System.Text.Json;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>A mirror that follows its source's schema registry.</summary>
[Slow(SlowBecause.RealTime)]
public class MirrorSchemaTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task New_schemas_follow_and_a_forced_promotion_reuses_no_id()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync(targetBrokers: 3);
        await pair.CreateAsync("orders", records: 1);
        await RegisterAsync(pair.Source, "money", "Money");
        await RegisterAsync(pair.Source, "private-value", "Secret");
        await SendAsync(pair.Source, HttpMethod.Put, "config/orders-value", new { compatibility = "NONE" });
        await pair.MirrorAsync();

        var reference = new
        {
            name = "Money",
            subject = "money",
            version = 1,
        };
        var order = new
        {
            schema = Record("Order", """{"name":"total","type":"Money"}"""),
            references = new[] { reference },
        };
        var id = IdOf(await SendAsync(pair.Source, HttpMethod.Post, "subjects/orders-value/versions", order));
        var registeredAt = pair.Target.Cluster.Time.GetUtcNow();
        await pair.AtTarget.UntilAsync("mirror status -o json", status =>
            status.Items[0].GetProperty("checkpointAt") is { ValueKind: JsonValueKind.String } at
            && at.GetDateTimeOffset() > registeredAt
        );

        Assert.Contains("Order", await ReadAsync(pair.Target, $"schemas/ids/{id}"), StringComparison.Ordinal);
        Assert.Contains("NONE", await ReadAsync(pair.Target, "config/orders-value"), StringComparison.Ordinal);
        Assert.Equal("""["money","orders-value"]""", await ReadAsync(pair.Target, "subjects"));
        Assert.Equal(id, IdOf(await SendAsync(pair.Target, HttpMethod.Post, "subjects/orders-value/versions", order)));
        var rejected = await TryRegisterAsync(pair.Target, "orders-value", "Other");
        Assert.Contains("mirrored from 'kafka'", rejected.Body.ToString(), StringComparison.Ordinal);

        await pair.Source.Cluster[1].CrashAsync();
        await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");
        Assert.InRange(await RegisterAsync(pair.Target, "orders-value", "Other"), id + 200_000, int.MaxValue);
    }

    [Fact]
    public async Task A_promotion_copies_deletions_and_a_replaced_version_keeps_its_id()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        await SendAsync(pair.Source, HttpMethod.Put, "config", new { compatibility = "NONE" });
        var first = await RegisterAsync(pair.Source, "orders-value", "First");
        var second = await RegisterAsync(pair.Source, "orders-value", "Second");
        await pair.MirrorAsync();
        await Waiting.UntilAsync(async () => await ReadAsync(pair.Target, "subjects/orders-value/versions") == "[1,2]");

        await SendAsync(pair.Source, HttpMethod.Delete, "subjects/orders-value");
        await SendAsync(pair.Source, HttpMethod.Delete, "subjects/orders-value?permanent=true");
        var third = await RegisterAsync(pair.Source, "orders-value", "Third");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        Assert.Equal("[1]", await ReadAsync(pair.Target, "subjects/orders-value/versions"));
        Assert.Equal(third, IdOf(await SendAsync(pair.Target, HttpMethod.Get, "subjects/orders-value/versions/1")));
        Assert.Contains("First", await ReadAsync(pair.Target, $"schemas/ids/{first}"), StringComparison.Ordinal);
        Assert.Contains("Second", await ReadAsync(pair.Target, $"schemas/ids/{second}"), StringComparison.Ordinal);
        Assert.Contains("NONE", await ReadAsync(pair.Target, "config"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("First")]
    [InlineData("Second")] // The deleted schema then has the highest id.
    public async Task A_replaced_version_below_an_unchanged_one_is_copied(string lowestId)
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        await SendAsync(pair.Source, HttpMethod.Put, "config", new { compatibility = "NONE" });
        await RegisterAsync(pair.Source, lowestId == "First" ? "orders-value" : "refunds-value", lowestId);
        await RegisterAsync(pair.Source, "orders-value", "First");
        await RegisterAsync(pair.Source, "orders-value", "Second");
        await RegisterAsync(pair.Source, "refunds-value", "Second");
        await pair.MirrorAsync();
        await Waiting.UntilAsync(async () => await ReadAsync(pair.Target, "subjects/orders-value/versions") == "[1,2]");

        await SendAsync(pair.Source, HttpMethod.Delete, "subjects/orders-value");
        await SendAsync(pair.Source, HttpMethod.Delete, "subjects/orders-value?permanent=true");
        var third = await RegisterAsync(pair.Source, "orders-value", "Third");
        await RegisterAsync(pair.Source, "orders-value", "Second");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        Assert.Contains("Third", await ReadAsync(pair.Target, $"schemas/ids/{third}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reset_of_referenced_subjects_keeps_the_old_meaning_and_removes_the_dropped_subject()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        var reference = new
        {
            name = "Money",
            subject = "money",
            version = 1,
        };
        var order = new
        {
            schema = Record("Order", """{"name":"total","type":"Money"}"""),
            references = new[] { reference },
        };
        var old = await RegisterAsync(pair.Source, "money", "Money");
        var id = IdOf(await SendAsync(pair.Source, HttpMethod.Post, "subjects/orders-value/versions", order));
        await pair.MirrorAsync();
        await Waiting.UntilAsync(async () =>
            await ReadAsync(pair.Target, "subjects") == """["money","orders-value"]"""
        );

        foreach (var path in (string[])["orders-value", "orders-value?permanent=true", "money", "money?permanent=true"])
            await SendAsync(pair.Source, HttpMethod.Delete, $"subjects/{path}");
        await RegisterAsync(pair.Source, "money", "Coins");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        // The archive stays live, because orders-value still referenced it when it was replaced.
        Assert.Equal("""["money","replaced.money"]""", await ReadAsync(pair.Target, "subjects"));
        var kept = (await SendAsync(pair.Target, HttpMethod.Get, $"schemas/ids/{id}")).GetProperty("references")[0];
        var target = $"subjects/{kept.GetProperty("subject")}/versions/{kept.GetProperty("version")}?deleted=true";
        Assert.Equal(old, IdOf(await SendAsync(pair.Target, HttpMethod.Get, target)));
    }

    [Fact]
    public async Task The_subject_of_a_promoted_topic_belongs_to_this_cluster()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CreateAsync("refunds", records: 1);
        await SendAsync(pair.Source, HttpMethod.Put, "config", new { compatibility = "NONE" });
        await RegisterAsync(pair.Source, "orders-value", "First");
        await pair.MirrorAsync();
        await pair.AtTarget.DoAsync("mirror promote kafka --topics orders --yes");

        var own = await RegisterAsync(pair.Target, "orders-value", "Own");
        var late = await RegisterAsync(pair.Source, "orders-value", "Late");

        Assert.Equal(["orders-value"], await pair.AwaitProblemAsync("subjectMoved"));
        Assert.Equal(own, IdOf(await SendAsync(pair.Target, HttpMethod.Get, "subjects/orders-value/versions/latest")));
        Assert.Contains("Late", await ReadAsync(pair.Target, $"schemas/ids/{late}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reused_primary_archives_the_version_that_the_standby_had_not_copied()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        await RegisterAsync(pair.Target, "money", "Money");
        await pair.AtSource.DoAsync("schema config --mode import");
        await SendAsync(pair.Source, HttpMethod.Put, "schemas/max-id", new { id = 100 });
        await pair.AtSource.DoAsync("schema config --mode readwrite");
        var uncopied = await RegisterAsync(pair.Target, "orders-value", "Uncopied");
        var later = await RegisterAsync(pair.Source, "orders-value", "Later");

        var start = await pair.AtTarget.DoAsync("mirror start kafka -o json");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        Assert.Contains("schemaArchived", MirrorPair.CodesOf(start.Item));
        Assert.Equal(later, IdOf(await SendAsync(pair.Target, HttpMethod.Get, "subjects/orders-value/versions/1")));
        Assert.Contains("Uncopied", await ReadAsync(pair.Target, $"schemas/ids/{uncopied}"), StringComparison.Ordinal);
        Assert.Equal("""["money","orders-value"]""", await ReadAsync(pair.Target, "subjects"));
    }

    [Fact]
    public async Task The_check_names_schemas_that_an_acl_hides()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        await RegisterAsync(pair.Source, "shop.Order", "Order");
        await pair.AtSource.DoAsync(
            $"acl add --user {LiveCluster.MirrorUser} --deny --operation read --topic shop.Order --yes"
        );

        await pair.AtTarget.UntilAsync("mirror start kafka --dry-run -o json", static check =>
            MirrorPair.CodesOf(check.Item).Contains("subjectsHidden")
        );
    }

    [Fact]
    public async Task An_id_with_another_schema_fails_the_check_and_holds_the_checkpoint_back()
    {
        await using var pair = await MirrorPair.StartWithRegistryAsync();
        await pair.CreateAsync("orders", records: 1);
        var id = await RegisterAsync(pair.Source, "orders-value", "Order");
        await RegisterAsync(pair.Source, "refunds-value", "Refund");
        Assert.Equal(id, await RegisterAsync(pair.Target, "own-value", "Own"));

        (await pair.AtTarget.RunAsync("mirror start kafka --dry-run")).Fails(ExitCode.Conflict);
        await pair.AtTarget.DoAsync("mirror start kafka --force");

        Assert.Equal(["orders-value"], await pair.AwaitProblemAsync("schemaConflict"));
        Assert.Equal("""["own-value","refunds-value"]""", await ReadAsync(pair.Target, "subjects"));
        var status = await pair.AtTarget.RunAsync("mirror status -o json");
        Assert.Equal(JsonValueKind.Null, status.Items[0].GetProperty("checkpointAt").ValueKind);
        (await pair.AtTarget.RunAsync("mirror promote kafka --yes")).Fails(ExitCode.Conflict, "different schema");

        await SendAsync(pair.Target, HttpMethod.Delete, "subjects/own-value");
        await SendAsync(pair.Target, HttpMethod.Delete, "subjects/own-value?permanent=true");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");
        Assert.Contains("Order", await ReadAsync(pair.Target, $"schemas/ids/{id}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_that_is_no_registry_is_reported()
    {
        var source = await MirrorPair.StartSourceAsync();
        await using var pair = new MirrorPair(
            source,
            await LiveCluster.StartAsync(1, mirrorSource: source, mirroredRegistryUrl: $"{source.AdminUrl}/api/v1")
        );
        await pair.CreateAsync("orders", records: 1);

        await pair.AtTarget.DoAsync("mirror start kafka --force");

        await pair.AwaitProblemAsync("registryUnreadable");
        await pair.AssertCopiedAsync("orders");
    }

    [Fact]
    public async Task No_client_reaches_the_routes_of_a_mirror()
    {
        await using var cluster = await LiveCluster.StartAsync(1);

        var (status, _) = await TrySendAsync(cluster, HttpMethod.Put, "mirrors/kafka/max-id", new { id = 5 });

        Assert.Equal(HttpStatusCode.NotFound, status);
    }

    private static string Record(string name, string fields = "") =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{fields}}]}""";

    private static int IdOf(JsonElement response) => response.GetProperty("id").GetInt32();

    private static Task<(HttpStatusCode Status, JsonElement Body)> TryRegisterAsync(
        LiveCluster cluster,
        string subject,
        string name
    ) => TrySendAsync(cluster, HttpMethod.Post, $"subjects/{subject}/versions", new { schema = Record(name) });

    private static async Task<int> RegisterAsync(LiveCluster cluster, string subject, string name) =>
        IdOf((await TryRegisterAsync(cluster, subject, name)).Body);

    private static async Task<string> ReadAsync(LiveCluster cluster, string path) =>
        (await TrySendAsync(cluster, HttpMethod.Get, path)).Body.ToString();

    private static async Task<JsonElement> SendAsync(
        LiveCluster cluster,
        HttpMethod method,
        string path,
        object? body = null
    )
    {
        var (status, response) = await TrySendAsync(cluster, method, path, body);
        Assert.True(status == HttpStatusCode.OK, response.ToString());
        return response;
    }

    private static async Task<(HttpStatusCode Status, JsonElement Body)> TrySendAsync(
        LiveCluster cluster,
        HttpMethod method,
        string path,
        object? body = null
    )
    {
        using var http = cluster.CreateAdminApiClient();
        using var request = new HttpRequestMessage(method, $"{cluster.Cluster[1].SchemaRegistryUrl}/{path}");
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await http.SendAsync(request, Ct);
        return (response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Ct));
    }
}
