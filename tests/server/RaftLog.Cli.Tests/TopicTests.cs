using System.IO.Pipelines;
using RaftLog.Records;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog topic</c></summary>
public class TopicTests(LiveCluster live)
{
    [Fact]
    public async Task A_topic_is_created_as_it_was_asked_for_and_only_once()
    {
        var scene = new CliScenario(live);

        await scene.DoAsync("topic create payments --dry-run");
        await scene.DoAsync("topic create payments -p 2 -r 2 -c retention.ms=7d -c cleanup.policy=compact,delete");
        (await scene.RunAsync("topic create payments")).Fails(ExitCode.Conflict, "--if-not-exists");

        Assert.Contains(
            "already exists",
            (await scene.DoAsync("topic create payments --if-not-exists")).Out,
            StringComparison.Ordinal
        );
        Assert.Contains((await scene.DoAsync("topic list")).Rows, row =>
            row.StartsWith($"{scene.Payments} 2 2 ", StringComparison.Ordinal)
        );
        Assert.Equal(
            ["NAME VALUE SOURCE", "cleanup.policy compact,delete topic", "retention.ms 604800000 (7 d) topic"],
            (await scene.DoAsync("topic config get payments")).Rows
        );
    }

    [Fact]
    public async Task A_regex_selects_whole_names_and_no_internal_topic()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.CreateAsync($"old-{scene.Orders}");

        Assert.Equal(6, (await scene.DoAsync("consume -r .*orders --until end")).Lines.Length);
        await scene.DoAsync("topic delete -r orders.* --yes");

        Assert.Equal([$"old-{scene.Orders}"], (await scene.DoAsync("topic list -q -r .*orders")).Lines);
        (await scene.RunAsync("topic delete -r __.* --dry-run")).Fails(ExitCode.NotFound, "No topic matches");
    }

    [Fact]
    public async Task Describe_has_offsets_replicas_and_sizes()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        var topic = (
            await scene.Shell.UntilAsync($"topic describe {scene.Orders} -o json", static outcome =>
                !outcome.Out.Contains("null", StringComparison.Ordinal)
            )
        ).Item;

        Assert.Equal(6, topic.GetProperty("records").GetInt64());
        var partitions = topic.GetProperty("partitions").EnumerateArray().ToList();
        Assert.All(partitions, static p =>
            Assert.Equal(
                (0, 2, 3),
                (
                    p.GetProperty("start").GetInt32(),
                    p.GetProperty("end").GetInt32(),
                    p.GetProperty("replicas").GetArrayLength()
                )
            )
        );
        Assert.Equal(
            partitions.Sum(static p => p.GetProperty("sizeBytes").GetInt64()),
            topic.GetProperty("sizeBytes").GetInt64()
        );
        Assert.InRange(topic.GetProperty("sizeBytes").GetInt64(), 100, 1 << 20);
    }

    [Fact]
    public async Task Describe_shows_the_rest_when_a_partition_has_no_leader()
    {
        await using var own = await LiveCluster.StartAsync(3, isSteady: true);
        var scene = new CliScenario(own);
        await scene.DoAsync("topic create orders -p 3 -r 1");

        await own.Cluster[3].StopAsync();

        var rows = (
            await scene.Shell.UntilAsync($"topic describe {scene.Orders}", static o =>
                o.Rows.Contains("STATE offline")
                && o.Rows.Count(static r => r.Contains(" 0 0 ", StringComparison.Ordinal)) == 2
            )
        ).Rows;
        Assert.Contains("RECORDS -", rows);
    }

    [Fact]
    public async Task Configs_are_set_together_or_not_at_all_and_unset()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        (await scene.RunAsync("topic config set orders retention.ms=1s")).Fails(
            ExitCode.UsageError,
            "may delete records",
            "--yes"
        );
        (await scene.RunAsync("topic config set orders remote.log.delete.on.disable=true")).Fails(
            ExitCode.UsageError,
            "may delete records"
        );
        (await scene.RunAsync("topic config set orders max.message.bytes=2MiB retention.ms=-5 --yes")).Fails(
            ExitCode.Failed,
            "INVALID_CONFIG"
        );
        Assert.Empty((await scene.DoAsync("topic config get orders")).Out);
        Assert.Contains(
            "retention.ms 604800000 2592000000",
            (await scene.DoAsync("topic config set orders retention.ms=30d --yes")).Rows
        );
        await scene.DoAsync("topic config unset orders retention.ms --yes");

        Assert.Equal(
            "604800000",
            (await scene.DoAsync("topic config get orders retention.ms -o json"))
                .Items.Single()
                .GetProperty("value")
                .GetString()
        );
        (await scene.RunAsync("topic config get orders retention.mss")).Fails(
            ExitCode.NotFound,
            "Did you mean retention.ms"
        );
    }

    [Theory]
    [InlineData("min.compaction.lag.ms")]
    [InlineData("delete.retention.ms")]
    public async Task Only_shortening_a_delay_of_compaction_needs_confirmation(string config)
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -c cleanup.policy=compact");
        scene.Shell.IsTerminal = true;

        await scene.DoAsync($"topic config set orders {config}=30d", "n\n");

        (await scene.RunAsync($"topic config set orders {config}=1d", "n\n")).Fails(
            ExitCode.Failed,
            "may delete records"
        );
        scene.Shell.IsTerminal = false;
        (await scene.RunAsync($"topic config set orders {config}=1d")).Fails(ExitCode.UsageError, "--yes");
        await scene.DoAsync($"topic config set orders {config}=1d --yes");
    }

    [Theory]
    [InlineData("cleanup.policy=compact", "retention.ms=1h", "does not include delete")]
    [InlineData("share.retention.policy=wait", "retention.bytes=2GiB", "a share group has not finished")]
    [InlineData("segment.bytes=64MiB", "retention.bytes=8MiB", "only whole segments")]
    [InlineData("cleanup.policy=delete", "max.compaction.lag.ms=1h", "does not include compact")]
    [InlineData("cleanup.policy=delete", "message.timestamp.difference.max.ms=1h", "message.timestamp.after.max.ms")]
    [InlineData("remote.storage.enable=false", "local.retention.ms=1h", "remote.storage.enable is false")]
    public async Task A_limit_that_cannot_have_its_effect_is_set_with_a_warning(
        string other,
        string limit,
        string reason
    )
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync($"topic config set orders {other} --yes");

        var set = await scene.DoAsync($"topic config set orders {limit} --yes");
        var created = await scene.DoAsync($"topic create orders2 -c {other} -c {limit} --dry-run");
        var unlimited = await scene.DoAsync("topic config set orders retention.ms=-1");

        Assert.Contains(reason, set.Error, StringComparison.Ordinal);
        Assert.Contains(reason, created.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Warning", unlimited.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Partitions_only_grow()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        await scene.DoAsync("topic partitions orders --total 5 --yes");

        (await scene.RunAsync("topic partitions orders --total 4 --yes")).Fails(ExitCode.Conflict, "It already has 5.");
    }

    [Theory]
    [InlineData("topic delete orders")]
    [InlineData("topic trim orders --before end -p 0")]
    public async Task A_confirmation_does_not_apply_to_a_topic_that_was_recreated_during_the_prompt(string line)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var (terminal, keyboard) = (live.Administrator(), new Pipe());
        terminal.IsTerminal = true;
        var waiting = terminal.Start(scene.Own(line).Split(' '), keyboard.Reader.AsStream());
        await waiting.WaitForTextAsync("[y/N]");
        await scene.DoAsync("topic delete orders --yes");
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync("produce orders", "a\nb\nc\n");

        await keyboard.Writer.WriteAsync("y\n"u8.ToArray(), TestContext.Current.CancellationToken);

        (await waiting.Ended).Fails(ExitCode.Conflict, "recreated");
        Assert.Equal(["a", "b", "c"], (await scene.DoAsync("consume orders --until end")).Lines);
    }

    [Fact]
    public async Task A_record_of_unknown_age_stops_a_trim_by_time_and_a_seek_warns_of_it()
    {
        await using var open = await LiveCluster.StartAsync(1, allowsEveryoneIfNoAcl: true);
        var scene = new CliScenario(open);
        await scene.DoAsync("topic create orders -p 1");
        using var client = await RawClient.ConnectAsync(open.Cluster[1].Server!.KafkaEndpoints[0]);
        await client.ProduceAsync(scene.Orders, new RecordBatchBuilder().Append(-1, default, "new"u8).ToArray());

        (await scene.RunAsync("topic trim orders --before -7d --yes")).Fails(ExitCode.Conflict, "has no timestamp");
        var seek = await scene.DoAsync("group seek billing --topic orders --to -7d --dry-run");

        Assert.Contains("has no timestamp", seek.Error, StringComparison.Ordinal);
        Assert.Equal(["new"], (await scene.DoAsync("consume orders --until end")).Lines);
    }

    [Fact]
    public async Task Trim_deletes_what_its_preview_shows()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var line = $"topic trim orders --before {DisplayFormat.Time(CliScenario.Dawn.AddHours(4))} -p 0 -p 1";

        Assert.Equal(
            [
                $"Would delete 3 records of topic {scene.Orders}.",
                "PARTITION START NEW-START RECORDS",
                "0 0 2 2",
                "1 0 1 1",
            ],
            (await scene.DoAsync($"{line} --dry-run")).Rows
        );
        await scene.DoAsync($"{line} --yes");

        Assert.Equal(
            ["order 2", "order 4", "order 5"],
            (await scene.DoAsync("consume orders --until end")).Lines.Order()
        );
        (await scene.RunAsync("topic trim orders --before end -p 3 --yes")).Fails(
            ExitCode.NotFound,
            "has no partition 3"
        );
    }

    [Fact]
    public async Task A_misspelt_name_among_several_deletes_nothing()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        (await scene.RunAsync("topic delete orders payments --yes")).Fails(ExitCode.NotFound, scene.Payments);

        await scene.Shell.UntilAsync($"topic delete {scene.Orders} --dry-run", static outcome =>
            outcome.Out.Contains("with 6 records (", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_copy_in_another_cluster_has_the_same_records_in_the_same_partitions()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync(
            "produce orders -f json",
            """{"key": "gone", "value": null, "headers": {"why": "asked"}}"""
        );
        var (dev, there) = await Samples.StartDevAsync(live, scene.Shell, "--ephemeral");
        await there.DoAsync($"topic create {scene.Orders} -p 3");
        await scene.DoAsync($"profile add there -b {there.Variables["RAFTLOG_BOOTSTRAP_SERVERS"]}");

        (await scene.RunAsync("topic copy orders orders")).Fails(ExitCode.UsageError, "the same topic");
        Assert.StartsWith(
            "Would copy up to 7 records",
            (await scene.DoAsync("topic copy orders orders --to-profile there --dry-run")).Out,
            StringComparison.Ordinal
        );
        await scene.DoAsync("topic copy orders orders --to-profile there");

        var all = $"consume {scene.Orders} --until end -o jsonl";
        Assert.Equal((await scene.Shell.DoAsync(all)).Lines.Order(), (await there.DoAsync(all)).Lines.Order());
        await dev.InterruptAsync();
    }
}
