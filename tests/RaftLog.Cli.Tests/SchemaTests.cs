using RaftLog.Testing;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog schema</c>, and records with schemas in <c>produce</c> and <c>consume</c>.</summary>
public class SchemaTests(LiveCluster live)
{
    private const string Order = """{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}""";

    internal static async Task<IAsyncDisposable?> RegisterOrderAsync(CliScenario scene)
    {
        scene.Shell.Write("password", LiveCluster.Password);
        scene.Shell.Write("order.avsc", Order);
        await scene.DoAsync("schema register orders-value order.avsc");
        return null;
    }

    internal static async Task<IAsyncDisposable?> RegisterProtoAsync(CliScenario scene)
    {
        scene.Shell.Write("order.proto", "message Order { optional int64 id = 1; }");
        await scene.DoAsync("schema register orders-value order.proto");
        return null;
    }

    [Fact]
    public async Task Json_is_encoded_and_decoded_and_jsonl_stays_lossless()
    {
        const string Value = """{"id":9007199254740993}""";
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await RegisterOrderAsync(scene);

        await scene.DoAsync("produce orders --subject orders-value", Value);
        var exported = await scene.DoAsync("consume orders --until end -o jsonl");
        await scene.DoAsync("produce orders -f json", exported.Out);

        Assert.Equal(Value, exported.Json.GetProperty("valueDecoded").GetRawText());
        Assert.Equal([Value, Value], (await scene.DoAsync("consume orders --until end")).Lines);
        Assert.Equal(0, (await scene.DoAsync("consume orders --from -1 -n 1 --no-decode")).Bytes[0]);
        (await scene.RunAsync("produce orders --subject orders-value", """{"id":"x"}""")).Fails(
            ExitCode.Failed,
            "line 1",
            "$.id: expected long"
        );
        (await scene.RunAsync("produce orders --subject payments-value", Value)).Fails(ExitCode.NotFound);
    }

    [Fact]
    public async Task Check_distinguishes_incompatible_from_invalid()
    {
        var scene = new CliScenario(live);
        await RegisterOrderAsync(scene);
        scene.Shell.Write("narrow.avsc", Order.Replace("long", "int", StringComparison.Ordinal));
        scene.Shell.Write("broken.proto", "message {");

        Assert.Contains(
            "$.id",
            (await scene.RunAsync("schema check orders-value narrow.avsc")).Fails(ExitCode.Conflict).Out,
            StringComparison.Ordinal
        );
        (await scene.RunAsync("schema check orders-value broken.proto")).Fails(ExitCode.Failed, "line 1, column 9");
    }

    [Fact]
    public async Task Import_keeps_ids_versions_references_deletions_and_levels()
    {
        await using var source = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        await using var target = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        var shell = live.WithoutBroker();
        shell.Write("order.avsc", Order);
        shell.Write("union.avsc", """["null","Order"]""");
        shell.Write("any.json", "{}");
        foreach (
            var line in (string[])
                [
                    "register z any.json",
                    "delete z --yes",
                    "register z order.avsc",
                    "register a union.avsc --reference Order=z:2",
                    "config a --compatibility full",
                ]
        )
            await OnAsync(source, line);

        await OnAsync(target, $"import {source.SchemaRegistryUrl}");
        await OnAsync(target, $"import {source.SchemaRegistryUrl}");

        Assert.Equal(["a AVRO 1 3 FULL", "z AVRO 2 2 BACKWARD"], (await OnAsync(target, "list")).Rows[1..]);
        Assert.Equal((await OnAsync(source, "get z -o json")).Out, (await OnAsync(target, "get z -o json")).Out);
        Assert.Equal(1, (await OnAsync(target, "register b any.json -o json")).Item.GetProperty("id").GetInt32());

        Task<Outcome> OnAsync(EmbeddedBroker broker, string line) =>
            shell.DoAsync($"schema {line} --schema-registry-url {broker.SchemaRegistryUrl}");
    }
}
