using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Records;

/// <summary><c>raftlog topic copy</c> keeps schema ids, and compares the registries of two clusters.</summary>
public class CopiedSchemaIdTests(LiveCluster live)
{
    private const string Refund = """{"type":"record","name":"R","fields":[{"name":"refund","type":"int"}]}""";
    private const string Documented =
        """{"type":"record","name":"R","doc":"d","fields":[{"name":"refund","type":"int"}]}""";
    private const string Charge = """{"type":"record","name":"R","fields":[{"name":"charge","type":"int"}]}""";

    [Theory]
    [InlineData(Refund, Documented, "")]
    [InlineData(null, null, "")]
    [InlineData(Refund, Charge, "otherSchema")]
    [InlineData(Refund, null, "notInTarget")]
    [InlineData(Refund, null, "noTargetRegistry", false)]
    [InlineData(null, null, "", false)]
    [InlineData(null, Charge, "notInSource")]
    public async Task An_id_without_the_same_schema_in_the_target_is_reported_and_copied(
        string? inSource,
        string? inTarget,
        string code,
        bool targetHasRegistry = true
    )
    {
        var ct = TestContext.Current.CancellationToken;
        await using var source = await EmbeddedBroker.StartAsync(cancellationToken: ct);
        await using var target = await EmbeddedBroker.StartAsync(
            new() { Alter = targetHasRegistry ? null : static options => options.SchemaRegistry.Port = null },
            ct
        );
        var shell = live.UnauthorizedUser();
        await shell.DoAsync($"profile add there -b {target.BootstrapServers}");
        foreach (var (broker, schema) in new[] { (source, inSource), (target, inTarget) })
        {
            await shell.DoAsync($"topic create orders -p 1 -b {broker.BootstrapServers}");
            shell.Write("order.avsc", schema ?? "");
            if (schema is not null)
                await shell.DoAsync($"schema register orders-value order.avsc -b {broker.BootstrapServers}");
        }

        await using var client = new RaftLogClient(source.BootstrapServers);
        await using var producer = client.CreateProducer<byte[], byte[]>();
        await producer.SendAsync("orders", [0, 0, 0, 0, 1, 0, 0, 7], [0, 0, 0, 0, 1, 2], ct: ct);

        var copy = await shell.DoAsync(
            $"topic copy orders orders -b {source.BootstrapServers} --to-profile there -o json"
        );

        Assert.Equal(code != "", copy.Error.Contains("schema id", StringComparison.Ordinal));
        Assert.Equal(1, copy.Item.GetProperty("records").GetInt32());
        Assert.Equal(
            code,
            string.Concat(
                copy.Item.GetProperty("schemaProblems").EnumerateArray().Select(static each => each.GetProperty("code"))
            )
        );
    }
}
