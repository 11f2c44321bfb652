namespace RaftLog.Cli.Tests.Records;

/// <summary><c>raftlog consume</c></summary>
public class ConsumeTests(LiveCluster live)
{
    [Fact]
    public async Task Consume_reads_between_a_start_and_an_end_position()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        string At(int hour) => DisplayFormat.Time(CliScenario.Dawn.AddHours(hour));

        Assert.Equal("012345", await OrdersAsync("--until end"));
        Assert.Equal("345", await OrdersAsync("--from -1 --until end"));
        Assert.Equal("012345", await OrdersAsync("--from -100 --until @99"));
        Assert.Equal("4", await OrdersAsync("--from @1 --until end -p 1"));
        Assert.Equal("23", await OrdersAsync($"--from {At(2)} --until {At(4)}"));
        Assert.Equal("012345", await OrdersAsync("--from -3d --until -1m"));
        Assert.Equal("", await OrdersAsync("--from end --until end"));
        Assert.Equal("15", await OrdersAsync("--grep k1|r.5 -n 2"));

        async Task<string> OrdersAsync(string words) =>
            string.Concat(
                (await scene.DoAsync($"consume orders {words}")).Lines.Select(static line => line[^1]).Order()
            );
    }

    [Theory]
    [InlineData("--from 42", "an offset (@42)")]
    [InlineData("--from 2026-01-31T10:00", "with a time zone")]
    [InlineData("--grep (", "a regular expression")]
    [InlineData("-f %x", "%t %p %o %k %v")]
    [InlineData("-f %v -o yaml", "cannot be combined with --output")]
    [InlineData("-g a -p 0", "cannot be combined with --group")]
    [InlineData("-g a --grep b", "would commit records that were not printed")]
    [InlineData("-g a --from @3", "raftlog group seek")]
    public async Task Ambiguous_input_is_rejected(string words, string reason) =>
        (await live.WithoutBroker().RunAsync($"consume a {words}")).Fails(ExitCode.UsageError, reason);

    [Fact]
    public async Task It_follows_several_topics_and_its_json_is_whole_after_an_interrupt()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.CreateAsync(scene.Payments);
        var consume = scene.Shell.Start(scene.Own("consume orders payments -p 0 -o json"));
        await consume.WaitForTextAsync("order 3");

        await scene.DoAsync("produce payments", "later");
        await consume.WaitForTextAsync("later");

        var outcome = (await consume.InterruptAsync()).Expect(ExitCode.Interrupted);
        Assert.Equal(
            ["order 0", "order 3", "later"],
            outcome.Items.Select(static record => record.GetProperty("value").GetString())
        );
    }

    [Fact]
    public async Task Control_characters_are_escaped_for_a_terminal_and_unchanged_for_a_pipe()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Payments);
        await scene.DoAsync("produce payments -f raw", "a\e]0;title\a\nb");

        Assert.Equal("a\e]0;title\a\nb\n", (await scene.DoAsync("consume payments -n 1")).Out);
        Assert.EndsWith(
            "\t" + @"a\x1B]0;title\x07\nb" + "\n",
            (await scene.DoAsync("consume payments -n 1 -o wide")).Out,
            StringComparison.Ordinal
        );
        scene.Shell.IsTerminal = true;
        Assert.Equal(@"a\x1B]0;title\x07" + "\nb\n", (await scene.DoAsync("consume payments -n 1")).Out);
    }

    [Fact]
    public async Task A_dry_run_of_a_group_behind_retention_shows_what_is_left()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.DoAsync("topic trim orders --before end --yes");
        await scene.DoAsync("produce orders", "left");

        Assert.Equal(["left"], (await scene.DoAsync("consume orders -g billing -n 1 --dry-run")).Lines);
    }

    [Fact]
    public async Task A_group_commits_exactly_what_was_printed()
    {
        var scene = await CliScenario.SetAsync(live);

        var broken = await scene
            .Shell.Start(["consume", scene.Orders, "-g", scene.Billing], Stream.Null, new BrokenPipe())
            .Ended;
        var preview = await scene.DoAsync("consume orders -g billing -n 3 --dry-run");
        var first = await scene.DoAsync("consume orders -g billing -n 1");
        var rest = await scene.DoAsync("consume orders -g billing -n 2");

        Assert.Empty(broken.Expect(ExitCode.Success).Error);
        Assert.Equal(["order 3", "order 4", "order 5"], preview.Lines.Order());
        Assert.Equal(preview.Lines.Order(), first.Lines.Concat(rest.Lines).Order());
        Assert.All(
            (
                await live.Client.Admin.ListGroupOffsetsAsync(scene.Billing, TestContext.Current.CancellationToken)
            ).Values,
            static offset => Assert.Equal(2, offset)
        );
    }
}
