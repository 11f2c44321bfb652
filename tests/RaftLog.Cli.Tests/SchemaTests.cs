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

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Consume_decodes_known_ids_during_a_registry_outage_and_new_ids_after_it()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var registry = await EmbeddedBroker.StartAsync(cancellationToken: ct);
        var (scene, url) = (new CliScenario(live), $"--schema-registry-url {registry.SchemaRegistryUrl}");
        await scene.CreateAsync(scene.Orders);
        foreach (var field in (string[])["first", "second"])
        {
            scene.Shell.Write("order.avsc", Order.Replace("id", field, StringComparison.Ordinal));
            await scene.DoAsync($"schema register {field} order.avsc {url}");
        }

        await using var producer = live.Client.CreateProducer<string, byte[]>();
        var consume = scene.Shell.Start($"consume {scene.Orders} --from start {url}");
        await ProduceAsync(schemaId: 1, value: 1);
        await consume.WaitForTextAsync("""{"first":1}""");

        await registry.StopAsync();
        await ProduceAsync(schemaId: 2, value: 2);
        await ProduceAsync(schemaId: 1, value: 3);
        await producer.SendAsync(scene.Orders, "key", "outage"u8.ToArray(), ct: ct);
        Assert.Contains("""{"first":3}""", await consume.WaitForTextAsync("outage"), StringComparison.Ordinal);

        await registry.StartAgainAsync(ct);
        var decoded = consume.WaitForTextAsync("""{"second":4}""");
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!decoded.IsCompleted && await timer.WaitForNextTickAsync(ct))
            await ProduceAsync(schemaId: 2, value: 4);
        Assert.Contains("printed as stored", await decoded, StringComparison.Ordinal);
        await consume.InterruptAsync();

        async Task ProduceAsync(byte schemaId, int value) =>
            await producer.SendAsync(scene.Orders, "key", [0, 0, 0, 0, schemaId, (byte)(value << 1)], ct: ct);
    }
}
