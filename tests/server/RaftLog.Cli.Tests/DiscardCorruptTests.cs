using System.Text;
using RaftLog.Cli.Tests.Explaining;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests;

/// <summary>
/// <c>raftlog topic discard-corrupt</c>, on a topic whose record at offset 1 is corrupt on every replica.
/// </summary>
public sealed class DiscardCorruptTests(LiveCluster live) : IDisposable
{
    private const string Command = "topic discard-corrupt orders --partition 0";
    private const string Consume = "consume orders --until end";

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("raftlog-corrupt-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task It_reports_asks_and_then_discards_only_the_corrupt_offsets()
    {
        await using var cluster = await CorruptAsync(brokers: 1);
        await cluster[1].StartAgainAsync(Ct);
        var shell = ShellOf(cluster);
        var consumer = shell.Start(Consume);

        var plan = await shell.UntilAsync($"{Command} --dry-run -o json", static outcome =>
            outcome.ExitCode == ExitCode.Success && outcome.Items.Length > 0
        );
        await consumer.InterruptAsync();
        var range = Assert.Single(Assert.Single(plan.Items).GetProperty("ranges").EnumerateArray());
        Assert.Equal(
            "1 2 1 lost",
            string.Join(
                ' ',
                ((string[])["firstOffset", "endOffset", "records", "state"]).Select(field => range.GetProperty(field))
            )
        );
        (await shell.RunAsync(Command)).Fails(
            ExitCode.UsageError,
            "permanently discard 1 corrupt range of orders-0 with up to 1 record",
            "--yes"
        );
        shell.IsTerminal = true;
        (await shell.RunAsync(Command, "n\n")).Fails(
            ExitCode.Failed,
            "transaction marker",
            "FIRST-OFFSET",
            $"Continue on {shell.Variables["RAFTLOG_ADMIN_URL"]}/?"
        );
        shell.IsTerminal = false;

        var explained = await ExplainOutput.UntilAsync(shell, "partition orders-0 --for 100ms", static seen =>
            seen.Codes.Contains("damaged")
        );
        Assert.Contains(
            $"raftlog {Command}",
            explained.Causes.Select(static cause => cause.GetProperty("command").GetString())
        );
        Assert.StartsWith(
            "Discarded 1 corrupt range",
            (await shell.DoAsync($"{Command} --yes")).Out,
            StringComparison.Ordinal
        );

        Assert.Equal(["first", "last"], (await shell.DoAsync(Consume)).Lines);
        Assert.Contains("knows of no corrupt range", (await shell.DoAsync(Command)).Error, StringComparison.Ordinal);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task It_names_the_stopped_broker_that_may_have_an_intact_copy()
    {
        await using var cluster = await CorruptAsync(brokers: 3);
        await Task.WhenAll(cluster[1].StartAgainAsync(Ct), cluster[2].StartAgainAsync(Ct));
        var shell = ShellOf(cluster);
        var consumer = shell.Start("consume orders");

        var rejection = await shell.UntilAsync($"{Command} --yes -o json", static outcome =>
            outcome.Error.Contains("Start broker 3", StringComparison.Ordinal)
        );
        await consumer.InterruptAsync();

        var range = Assert.Single(
            Assert
                .Single(rejection.Fails(ExitCode.Conflict, "Nothing was discarded.").Items)
                .GetProperty("ranges")
                .EnumerateArray()
        );
        Assert.Equal(
            ("awaitingReplicas", 3),
            (range.GetProperty("state").GetString(), range.GetProperty("awaitedBrokers")[0].GetInt32())
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task It_is_the_advice_for_a_queue_that_is_stalled_at_the_corrupt_record()
    {
        await using var cluster = await CorruptAsync(brokers: 1);
        await cluster[1].StartAgainAsync(Ct);
        var shell = ShellOf(cluster);
        await shell.DoAsync("queue create mailers orders");
        await using var client = new RaftLogClient(cluster[1].BootstrapServers);
        var consumer = client.CreateShareConsumer<string, string>(new() { GroupId = "mailers", Topics = ["orders"] });
        var running = consumer.RunAsync(static (_, _) => default, Ct);
        await using (consumer)
        {
            await shell.UntilAsync("queue describe mailers", static outcome => outcome.Rows.Contains("LAG 2"));

            var explained = await ExplainOutput.UntilAsync(shell, "group mailers", static seen =>
                seen.Codes.Length > 0
            );

            Assert.Equal(["damaged", "damaged"], explained.Codes);
            Assert.Equal($"raftlog {Command}", explained.Causes[1].GetProperty("command").GetString());
        }

        await running;
    }

    [Fact]
    public async Task It_needs_a_partition_that_exists()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        (await scene.RunAsync("topic discard-corrupt orders")).Fails(ExitCode.UsageError, "--partition is missing");
        (await scene.RunAsync("topic discard-corrupt orders -p 3")).Fails(ExitCode.NotFound, "no partition 3");
    }

    [Fact]
    public async Task It_does_not_use_a_guessed_endpoint_that_it_cannot_verify()
    {
        var shell = live.WithoutBroker();
        shell.Variables.Remove("RAFTLOG_ADMIN_URL");
        shell.UsualAdminPort = new Uri(live.AdminUrl).Port;

        (await shell.RunAsync($"{Command} --yes")).Fails(
            ExitCode.CannotConnect,
            shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"]
        );
    }

    private Shell ShellOf(TestCluster cluster) =>
        new(_data.CreateSubdirectory("shell").FullName)
        {
            Variables =
            {
                ["RAFTLOG_BOOTSTRAP_SERVERS"] = cluster[1].BootstrapServers,
                ["RAFTLOG_ADMIN_URL"] = $"http://{cluster[1].Server!.AdminEndpoint}",
            },
        };

    /// <summary>Returns the cluster with all brokers stopped.</summary>
    private async Task<TestCluster> CorruptAsync(int brokers)
    {
        const string Marked = "corrupt-me";
        var cluster = await TestCluster.StartAsync(
            brokers,
            new EmbeddedBrokerOptions { DataDirectory = _data.FullName },
            Ct
        );
        var shell = ShellOf(cluster);
        await shell.DoAsync($"topic create orders -p 1 -r {brokers}");
        foreach (var value in (string[])["first", Marked, "last"])
            await shell.DoAsync("produce orders", $"{value}\n");
        await Waiting.UntilAsync(() =>
            cluster.Brokers.All(static broker =>
                broker.Server!.Node.Host.Partitions.Any(static each => each.Status.HighWatermark.Value == 3)
            )
        );
        await Task.WhenAll(cluster.Brokers.Select(static broker => broker.StopAsync()));
        foreach (
            var segment in _data
                .GetDirectories("orders-0.*", SearchOption.AllDirectories)
                .SelectMany(static folder => folder.GetFiles("*.log"))
        )
        {
            var bytes = await File.ReadAllBytesAsync(segment.FullName, Ct);
            bytes[bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Marked))] ^= 1;
            await File.WriteAllBytesAsync(segment.FullName, bytes, Ct);
        }

        return cluster;
    }
}
