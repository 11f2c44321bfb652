using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog schema import</c></summary>
public sealed class SchemaImportTests(LiveCluster live) : IAsyncLifetime
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private readonly Shell _shell = live.WithoutBroker();

    // InitializeAsync sets these before a test runs.
    private EmbeddedBroker _source = null!;
    private EmbeddedBroker _target = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _source = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        _target = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        _shell.Write("order.avsc", """{"type":"record","name":"Order","fields":[]}""");
        _shell.Write("union.avsc", """["null","Order"]""");
        _shell.Write("any.json", "{}");
        _shell.Write("new.json", "true");
        foreach (
            var line in (string[])
                [
                    "register z any.json",
                    "delete z --yes",
                    "register z order.avsc",
                    "register a union.avsc --reference Order=z:2",
                    "config a --compatibility full --mode readonly",
                ]
        )
            await OnAsync(_source, line);
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task Import_keeps_ids_versions_references_deletions_levels_modes_and_aliases()
    {
        await ConfigureAsync(_source, "other", new { alias = "z" });

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Equal(["a AVRO 1 3 FULL", "z AVRO 2 2 BACKWARD"], (await OnAsync(_target, "list")).Rows[1..]);
        Assert.Equal(await StateOfAsync(_source), await StateOfAsync(_target));
        Assert.Equal(
            (await OnAsync(_source, "get other -o json")).Out,
            (await OnAsync(_target, "get other -o json")).Out
        );
        Assert.Equal(1, await RegisterAsync("any.json"));
    }

    [Fact]
    public async Task A_subject_that_has_become_an_alias_keeps_its_versions()
    {
        await ConfigureAsync(_source, "z", new { alias = "a" });

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Equal(await StateOfAsync(_source), await StateOfAsync(_target));
    }

    [Fact]
    public async Task Clients_see_no_deleted_version_and_no_missing_alias_during_a_repeated_import()
    {
        await ConfigureAsync(_source, "other", new { alias = "z" });
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_source, "register later new.json");
        HashSet<string> seen = [];
        await using var target = await StartProxyAsync(_target, beforeRequest: async () =>
        {
            using var response = await Http.GetAsync($"{_target.SchemaRegistryUrl}/subjects/other/versions", Cancel);
            seen.Add(await response.Content.ReadAsStringAsync(Cancel));
        });

        await _shell.DoAsync($"schema import {_source.SchemaRegistryUrl} --schema-registry-url {target.Urls.Single()}");

        Assert.Equal("[2]", Assert.Single(seen));
        Assert.Equal(await StateOfAsync(_source), await StateOfAsync(_target));
    }

    [Fact]
    public async Task A_repeated_import_follows_deletions_and_removed_config_keys()
    {
        await ConfigureAsync(_source, "other", new { alias = "z" });
        await OnAsync(_source, "register later new.json");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        (await Http.DeleteAsync($"{_source.SchemaRegistryUrl}/config/other", Cancel)).EnsureSuccessStatusCode();
        await ConfigureAsync(_source, "other", new { compatibility = "FULL" });
        await OnAsync(_source, "register other any.json");
        await OnAsync(_source, "delete later --yes");
        await ConfigureAsync(_target, "z", new { normalize = true });
        await ConfigureAsync(_source, "z", new { compatibility = "FULL" });

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Equal(await StateOfAsync(_source), await StateOfAsync(_target));
        Assert.Equal(
            await Http.GetStringAsync($"{_source.SchemaRegistryUrl}/config/z", Cancel),
            await Http.GetStringAsync($"{_target.SchemaRegistryUrl}/config/z", Cancel)
        );
    }

    [Theory]
    [InlineData("READONLY")]
    [InlineData("READONLY_OVERRIDE")]
    public async Task A_read_only_target_stays_read_only(string mode)
    {
        await OnAsync(_target, $"config --mode {mode}");

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Equal(
            $$"""{"mode":"{{mode}}"}""",
            await Http.GetStringAsync($"{_target.SchemaRegistryUrl}/mode", Cancel)
        );
    }

    [Fact]
    public async Task A_source_that_overrides_all_modes_leaves_no_subject_read_only()
    {
        await OnAsync(_source, "config z --mode readwrite");
        await OnAsync(_source, "config --mode readonly_override");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        Assert.Contains("READONLY_OVERRIDE", (await OnAsync(_target, "config z")).Out, StringComparison.Ordinal);

        await OnAsync(_target, "config --mode readwrite");

        Assert.Contains("READWRITE", (await OnAsync(_target, "config z")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subject_whose_route_a_gateway_breaks_fails_the_import()
    {
        await OnAsync(_source, "register shop/money new.json");
        await using var source = await StartProxyAsync(_source, decodesSlashes: true);

        (await RunOnAsync(_target.SchemaRegistryUrl, $"import {source.Urls.Single()}")).Fails(
            ExitCode.NotFound,
            "shop/money"
        );
    }

    [Fact]
    public async Task A_failed_repeated_import_restores_the_versions_that_it_has_deleted()
    {
        await OnAsync(_source, "register later new.json");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_source, "delete later --yes");
        await OnAsync(_source, "register last new.json");
        await OnAsync(_source, "config last --mode readonly");
        var before = await StateOfAsync(_target);
        await using var target = await StartProxyAsync(_target, rejected: "PUT /mode/last");

        (await RunOnAsync(target.Urls.Single(), $"import {_source.SchemaRegistryUrl}")).Fails(
            ExitCode.Failed,
            "The import was undone"
        );

        Assert.Equal(before, await StateOfAsync(_target));
    }

    [Fact]
    public async Task A_repeated_import_names_what_the_source_has_removed()
    {
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        (await Http.DeleteAsync($"{_source.SchemaRegistryUrl}/mode/a", Cancel)).EnsureSuccessStatusCode();

        Assert.Contains(
            "The mode of subject a is not in the source",
            (await OnAsync(_target, $"import {_source.SchemaRegistryUrl}")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_import_names_a_global_config_that_only_the_target_has()
    {
        await ConfigureAsync(_target, "", new { compatibilityGroup = "major" });

        Assert.Contains(
            "The config compatibilityGroup of the registry is not in the source",
            (await OnAsync(_target, $"import {_source.SchemaRegistryUrl}")).Error,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("""{ "type": "record", "name": "Order", "fields": [] }""", true)]
    [InlineData("""{"type":"record","name":"Order","fields":[{"name":"refund","type":"int"}]}""", false)]
    public async Task A_reference_to_a_skipped_subject_needs_the_same_schema_in_the_target(string own, bool isImported)
    {
        _shell.Write("own.avsc", own);
        foreach (var line in (string[])["register z new.json", "delete z --yes", "register z own.avsc"])
            await OnAsync(_target, line);

        var import = await RunOnAsync(
            _target.SchemaRegistryUrl,
            $"import {_source.SchemaRegistryUrl} --skip-subject z"
        );

        if (isImported)
            import.Expect(ExitCode.Success);
        else
            import.Fails(ExitCode.Failed, "version 2 of the skipped subject z");
    }

    [Fact]
    public async Task The_ids_of_skipped_and_permanently_deleted_schemas_are_reserved()
    {
        foreach (var line in (string[])["register gone new.json", "delete gone --permanent --yes"])
            await OnAsync(_source, line);

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl} --skip-subject a*");

        Assert.Equal(["z AVRO 2 2 BACKWARD"], (await OnAsync(_target, "list")).Rows[1..]);
        Assert.Equal(200_005, await RegisterAsync("new.json"));
    }

    [Fact]
    public async Task A_new_schema_does_not_get_an_id_that_the_source_assigned_after_the_import()
    {
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        var later = (await OnAsync(_source, "register later new.json -o json")).Item.GetProperty("id").GetInt32();
        _shell.Write("text.avsc", "\"string\"");

        Assert.NotEqual(later, await RegisterAsync("text.avsc"));
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_version_with_another_id_in_the_target_is_archived(bool isReferenced)
    {
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        _shell.Write("theirs.avsc", """{"type":"fixed","name":"Order","size":4}""");
        _shell.Write("own.avsc", """{"type":"fixed","name":"Order","size":8}""");
        await OnAsync(_source, "register b theirs.avsc");
        var own = await RegisterAsync("own.avsc");
        if (isReferenced)
            await OnAsync(_source, "register c union.avsc --reference Order=b:1");

        var import = await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        var state = await StateOfAsync(_target);
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Contains("id 4 is archived in subject replaced.b", import.Error, StringComparison.Ordinal);
        Assert.Equal(state, await StateOfAsync(_target));
        Assert.Equal(own, (await OnAsync(_target, "get b -o json")).Item.GetProperty("id").GetInt32());
        Assert.Equal(
            isReferenced,
            (await OnAsync(_target, "list")).Out.Contains("replaced.b", StringComparison.Ordinal)
        );
        var path = $"schemas/ids/{(isReferenced ? 5 : 4)}/schema?format=resolved";
        Assert.Equal(
            await Http.GetStringAsync($"{_source.SchemaRegistryUrl}/{path}", Cancel),
            await Http.GetStringAsync($"{_target.SchemaRegistryUrl}/{path}", Cancel)
        );
        await OnAsync(_source, $"import {_target.SchemaRegistryUrl}");
        Assert.Contains(
            "8",
            await Http.GetStringAsync($"{_source.SchemaRegistryUrl}/schemas/ids/{own}/schema", Cancel),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_diverged_subject_keeps_its_latest_version()
    {
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_source, "register b any.json");
        await OnAsync(_source, "config b --compatibility none");
        await OnAsync(_source, "register b new.json");
        _shell.Write("own.avsc", "\"string\"");
        var own = await RegisterAsync("own.avsc");

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Equal(own, (await OnAsync(_target, "get b -o json")).Item.GetProperty("id").GetInt32());
        Assert.Equal("true", await Http.GetStringAsync($"{_target.SchemaRegistryUrl}/schemas/ids/4/schema", Cancel));
    }

    [Fact]
    public async Task An_import_revives_no_version_and_names_the_levels_that_it_replaces()
    {
        await OnAsync(_source, "register later new.json");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_target, "delete later --yes");
        await OnAsync(_target, "config --compatibility full");

        var import = await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.DoesNotContain("later", (await OnAsync(_target, "list")).Out, StringComparison.Ordinal);
        Assert.Contains("subject later is soft-deleted in the target", import.Error, StringComparison.Ordinal);
        Assert.Contains("changes from \"FULL\" to \"BACKWARD\"", import.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_version_that_the_source_has_deleted_stays_live_while_the_target_references_it()
    {
        await OnAsync(_source, "register shared order.avsc");
        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");
        await OnAsync(_target, "register own union.avsc --reference Order=shared:1");
        await OnAsync(_source, "delete shared --yes");

        await OnAsync(_target, $"import {_source.SchemaRegistryUrl}");

        Assert.Contains("shared", (await OnAsync(_target, "list")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_problems_are_reported_before_anything_changes()
    {
        await RegisterAsync("new.json");
        var before = await StateOfAsync(_target);
        await using var source = await StartProxyAsync(_source, addsRuleSet: true);

        (await RunOnAsync(_target.SchemaRegistryUrl, $"import {source.Urls.Single()}")).Fails(
            ExitCode.Failed,
            "Nothing was imported",
            "Version 1 of subject z: The id 1 belongs to a different schema",
            "Version 1 of subject a: RaftLog does not support rule sets"
        );

        Assert.Equal(before, await StateOfAsync(_target));
    }

    [Fact]
    public async Task Rule_sets_can_be_left_out()
    {
        await using var source = await StartProxyAsync(_source, addsRuleSet: true);

        await OnAsync(_target, $"import {source.Urls.Single()} --skip-rule-sets");

        Assert.Equal(await StateOfAsync(_source), await StateOfAsync(_target));
    }

    [Theory]
    [InlineData("POST /subjects/a/versions")]
    [InlineData("PUT /mode/a")]
    public async Task A_failed_import_is_undone(string rejected)
    {
        await OnAsync(_target, "config z --compatibility none --mode readonly");
        var before = await StateOfAsync(_target);
        await using var target = await StartProxyAsync(_target, rejected: rejected);

        (await RunOnAsync(target.Urls.Single(), $"import {_source.SchemaRegistryUrl}")).Fails(
            ExitCode.Failed,
            "The import was undone"
        );

        Assert.Equal(before, await StateOfAsync(_target));
        Assert.Equal(200_004, await RegisterAsync("new.json"));
    }

    /// <summary>
    /// Forwards requests to a registry. It can give subject <c>a</c> a rule set, reject one request, or decode the
    /// slashes in a path as some gateways do.
    /// </summary>
    private static async Task<WebApplication> StartProxyAsync(
        EmbeddedBroker broker,
        bool addsRuleSet = false,
        string? rejected = null,
        bool decodesSlashes = false,
        Func<Task>? beforeRequest = null
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var proxy = builder.Build();
        proxy.Run(async context =>
        {
            await (beforeRequest?.Invoke() ?? Task.CompletedTask);
            var (method, path) = (context.Request.Method, $"{context.Request.Path}");
            if (decodesSlashes)
                path = Uri.UnescapeDataString(path);
            using var request = new HttpRequestMessage(
                new(method),
                $"{broker.SchemaRegistryUrl}{path}{context.Request.QueryString}"
            )
            {
                Content = new StreamContent(context.Request.Body),
            };
            if ($"{method} {path}" == rejected)
            {
                context.Response.StatusCode = 422;
                await context.Response.WriteAsync("""{"error_code":42205,"message":"full"}""");
                return;
            }

            using var response = await Http.SendAsync(request);
            var body = JsonNode.Parse(await response.Content.ReadAsStringAsync());
            if (addsRuleSet && path == "/subjects/a/versions/1" && body is not null)
                body["ruleSet"] = JsonNode.Parse("""{"domainRules":[{"name":"r"}]}""");
            context.Response.StatusCode = (int)response.StatusCode;
            await context.Response.WriteAsync($"{body}");
        });
        await proxy.StartAsync(Cancel);
        return proxy;
    }

    private static async Task ConfigureAsync(EmbeddedBroker broker, string subject, object config)
    {
        using var response = await Http.PutAsJsonAsync($"{broker.SchemaRegistryUrl}/config/{subject}", config, Cancel);
        response.EnsureSuccessStatusCode();
    }

    private async Task<string> StateOfAsync(EmbeddedBroker broker) =>
        await Http.GetStringAsync($"{broker.SchemaRegistryUrl}/schemas?deleted=true&aliases=true", Cancel)
        + (await OnAsync(broker, "config")).Out
        + (await OnAsync(broker, "config a z")).Out;

    private async Task<int> RegisterAsync(string file) =>
        (await OnAsync(_target, $"register b {file} -o json")).Item.GetProperty("id").GetInt32();

    private Task<Outcome> OnAsync(EmbeddedBroker broker, string line) =>
        _shell.DoAsync($"schema {line} --schema-registry-url {broker.SchemaRegistryUrl}");

    private Task<Outcome> RunOnAsync(string url, string line) =>
        _shell.RunAsync($"schema {line} --schema-registry-url {url}");
}
