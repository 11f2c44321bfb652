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
        (await scene.RunAsync("produce orders -f csv --subject orders-value", "id\n1\n")).Fails(
            ExitCode.Failed,
            "Every CSV field is a string"
        );
        (await scene.RunAsync("produce orders --subject payments-value", Value)).Fails(ExitCode.NotFound);
    }

    [Fact]
    public async Task An_edited_export_is_encoded_with_a_subject_and_noted_without_one()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await RegisterOrderAsync(scene);
        await scene.DoAsync("produce orders --subject orders-value", """{"id":1}""");
        var exported = await scene.DoAsync("consume orders --until end -o jsonl");
        var edited = exported.Out.Replace("""{"id":1}""", """{"id":2}""", StringComparison.Ordinal);

        await scene.DoAsync("produce orders -f json --subject orders-value", edited);
        var unchanged = await scene.DoAsync("produce orders -f json", edited);

        Assert.Contains("edited valueDecoded instead, pass --subject", unchanged.Error, StringComparison.Ordinal);
        Assert.Equal(
            ["""{"id":1}""", """{"id":2}""", """{"id":1}"""],
            (await scene.DoAsync("consume orders --until end")).Lines
        );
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
    public async Task The_dry_run_of_a_registration_accepts_an_old_version_and_applies_normalize()
    {
        var scene = new CliScenario(live);
        await RegisterOrderAsync(scene);
        scene.Shell.Write("wide.avsc", Order.Replace("long", "double", StringComparison.Ordinal));
        scene.Shell.Write("bad.avsc", Order.Replace("long\"", "double\",\"default\":[]", StringComparison.Ordinal));
        await scene.DoAsync("schema register orders-value wide.avsc");

        Assert.Contains(
            "version 1",
            (await scene.DoAsync("schema register orders-value order.avsc --dry-run")).Out,
            StringComparison.Ordinal
        );
        (await scene.RunAsync("schema register payments-value bad.avsc --normalize --dry-run")).Fails(
            ExitCode.Failed,
            "the default of field 'id'"
        );
    }

    [Theory]
    [InlineData("orders-value")]
    [InlineData("payments-value")]
    public async Task The_dry_run_of_a_registration_fails_in_a_read_only_subject_and_in_its_alias(string subject)
    {
        var scene = new CliScenario(live);
        await RegisterOrderAsync(scene);
        scene.Shell.Write("wide.avsc", Order.Replace("long", "double", StringComparison.Ordinal));
        await SetAliasAsync(scene, "payments-value", "orders-value");
        await scene.DoAsync("schema config orders-value --mode readonly");

        await scene.DoAsync($"schema register {subject} order.avsc --dry-run");
        (await scene.RunAsync($"schema register {subject} wide.avsc --dry-run")).Fails(ExitCode.Failed, "READWRITE");
        (await scene.RunAsync($"schema register {subject} wide.avsc")).Fails(ExitCode.Failed, "READWRITE");
        await scene.DoAsync("schema config orders-value --mode readwrite");
    }

    [Fact]
    public async Task The_deletion_of_an_alias_lists_and_deletes_its_own_versions()
    {
        var scene = new CliScenario(live);
        await RegisterOrderAsync(scene);
        scene.Shell.Write("wide.avsc", Order.Replace("long", "double", StringComparison.Ordinal));
        await scene.DoAsync("schema register orders-value wide.avsc");
        await scene.DoAsync("schema register payments-value order.avsc");
        await SetAliasAsync(scene, "payments-value", "orders-value");

        var deleted = await scene.DoAsync("schema delete payments-value --permanent --yes -o json");

        Assert.Equal(1, Assert.Single(deleted.Items[0].GetProperty("versions").EnumerateArray()).GetInt32());
        await scene.DoAsync("schema get orders-value --version 2");
    }

    [Fact]
    public async Task One_command_sets_the_level_and_enters_or_leaves_read_only_mode()
    {
        var scene = new CliScenario(live);

        await scene.DoAsync("schema config orders-value --compatibility full --mode readonly");
        await scene.DoAsync("schema config orders-value --compatibility none --mode readwrite");
    }

    [Theory]
    [InlineData(true, "plain", "\"long\"", false)]
    [InlineData(false, "plain", "\"long\"", false)]
    [InlineData(true, "plain", Order, false)]
    [InlineData(false, "plain", Order, false)]
    [InlineData(false, "plain", Order, true, true)]
    [InlineData(false, "orders-value", Order, true)]
    [InlineData(true, "orders-key", "\"long\"", true)]
    [InlineData(true, "orders-value", "\"long\"", false)]
    public async Task A_long_that_starts_like_a_schema_id_is_decoded_only_with_evidence(
        bool isKey,
        string subject,
        string schema,
        bool isDecoded,
        bool followsShorterRecord = false
    )
    {
        var ct = TestContext.Current.CancellationToken;
        await using var registry = await EmbeddedBroker.StartAsync(cancellationToken: ct);
        var (scene, url) = (new CliScenario(live), $"--schema-registry-url {registry.SchemaRegistryUrl}");
        await scene.CreateAsync(scene.Orders);
        scene.Shell.Write("s.avsc", schema);
        await scene.Shell.DoAsync(
            $"schema register {subject.Replace("orders", scene.Orders, StringComparison.Ordinal)} s.avsc {url}"
        );
        byte[] number = [0, 0, 0, 0, 1, 0x81, 0x81, 1];
        await using var producer = live.Client.CreateProducer<byte[], byte[]>();
        if (followsShorterRecord)
            await producer.SendAsync(scene.Orders, [], [0, 0, 0, 0, 1, 2], ct: ct);
        await producer.SendAsync(scene.Orders, isKey ? number : [], isKey ? [] : number, ct: ct);

        var last = (await scene.DoAsync($"consume orders --until end -o jsonl {url}")).Out.TrimEnd().Split('\n')[^1];

        Assert.Equal(isDecoded, last.Contains(isKey ? "keyDecoded" : "valueDecoded", StringComparison.Ordinal));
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
        Assert.Contains("printed and searched as stored", await decoded, StringComparison.Ordinal);
        await consume.InterruptAsync();

        async Task ProduceAsync(byte schemaId, int value) =>
            await producer.SendAsync(scene.Orders, "key", [0, 0, 0, 0, schemaId, (byte)(value << 1)], ct: ct);
    }

    private async Task SetAliasAsync(CliScenario scene, string alias, string subject)
    {
        using var http = live.CreateAdminApiClient();
        using var response = await http.PutAsJsonAsync(
            scene.Own($"{live.Cluster[1].SchemaRegistryUrl}/config/{alias}"),
            new { alias = scene.Own(subject) },
            TestContext.Current.CancellationToken
        );
        response.EnsureSuccessStatusCode();
    }
}
