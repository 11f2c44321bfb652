namespace RaftLog.Cli.Tests.Operating;

/// <summary>Broker configs, single partitions and <c>top</c>.</summary>
public class LiveChangeTests(LiveCluster live)
{
    [Fact]
    public async Task A_brokers_own_config_overrides_the_clusters()
    {
        const string Name = "producer.id.expiration.ms";
        var scene = new CliScenario(live);

        await scene.DoAsync($"cluster config set {Name}=2d --broker 2");
        var all = await scene.DoAsync($"cluster config set {Name}=3d");

        Assert.Contains("Broker 2 keeps its override", all.Error, StringComparison.Ordinal);
        Assert.Matches(
            "259200000 .* cluster +yes +1,3\n.*172800000 .* broker +yes +2\n",
            (await scene.DoAsync($"cluster config get {Name}")).Out
        );
        await scene.DoAsync($"cluster config unset {Name} --broker 2");
        await scene.DoAsync($"cluster config unset {Name}");
        Assert.DoesNotContain(Name, (await scene.DoAsync("cluster config get -q")).Lines);
    }

    [Theory]
    [InlineData("cluster config set retention.ms=1d", 5, "Did you mean log.retention.ms?")]
    [InlineData("cluster config set node.id=9", 2, "is static")]
    [InlineData("cluster config set log.retention.hours=2", 2, "Use log.retention.ms instead.")]
    [InlineData("cluster config set log.retention.ms=99d", 2, "may permanently delete records")]
    [InlineData("cluster config set max.connections=many", 1, "raftlog cluster config get")]
    [InlineData("partition reassign a/0 --to 1,1", 2, "distinct broker ids")]
    [InlineData("partition reassign a/0", 2, "--to")]
    [InlineData("partition elect-leader --unclean", 2, "either partitions or --all")]
    [InlineData("partition elect-leader --all --unclean", 2, "permanently loses")]
    [InlineData("partition elect-leader --all --force", 2, "--force needs --unclean")]
    public async Task A_wrong_or_unconfirmed_change_is_rejected(string line, int exitCode, string reason) =>
        (await live.Administrator().RunAsync(line)).Fails((ExitCode)exitCode, reason);

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task One_partition_moves_and_changes_its_leader()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        await OperatorScenario.ChangeAsync(scene, "partition reassign orders-0 --to 1,2 --yes");
        await OperatorScenario.ChangeAsync(scene, "partition transfer-leader orders/0 --to 2");

        await Waiting.UntilAsync(async () =>
            (
                await live.Client.Admin.DescribeTopicAsync(scene.Orders, TestContext.Current.CancellationToken)
            ).Partitions[0]
                is { Leader: 2, Replicas: [2, 1] }
        );
        Assert.Equal(["order 0", "order 3"], (await scene.DoAsync("consume orders -p 0 --until end")).Lines);
        var election = await scene.DoAsync("partition elect-leader orders/0 --unclean --yes");
        Assert.Contains("not-needed", election.Out, StringComparison.Ordinal);
        Assert.StartsWith("No partition needed an election.", election.Out, StringComparison.Ordinal);
        (await scene.RunAsync("partition transfer-leader orders/0 --to 3")).Fails(ExitCode.Conflict, "--to 3,1");
        (await scene.RunAsync("partition reassign orders/0 --to 9")).Fails(ExitCode.NotFound, "no broker 9");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Remove_waits_for_the_broker_to_stop()
    {
        await using var own = await LiveCluster.StartAsync(4);
        var scene = new CliScenario(own);
        await OperatorScenario.ChangeAsync(scene, "cluster node drain 4 --yes");
        var remove = scene.Shell.Start("cluster node remove 4 --wait --yes");
        await remove.WaitForTextAsync("Waiting for broker 4");

        await own.Cluster[4].StopAsync();

        Assert.StartsWith(
            "Removed broker 4.",
            (await remove.Ended).Expect(ExitCode.Success).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Top_and_config_get_do_not_wait_for_dead_brokers()
    {
        await using var own = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(own, hasGroup: false);
        await Task.WhenAll(own.Cluster[2].CrashAsync(), own.Cluster[3].CrashAsync());
        await scene.Shell.UntilAsync("topic list", static list =>
            list.Error.Contains("brokers 2 and 3", StringComparison.Ordinal)
        );

        var top = await scene.Shell.DoAsync("top --interval 1ms -v");

        Assert.Contains("may be stale", top.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("Cannot get the offsets", top.Error, StringComparison.Ordinal);
        Assert.EndsWith(
            " 1",
            (await scene.Shell.DoAsync("cluster config get log.retention.ms")).Rows[1],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Top_redraws_a_terminal_with_the_current_rate_and_lag()
    {
        var scene = await CliScenario.SetAsync(live);
        var terminal = live.Administrator();
        terminal.IsTerminal = true;
        var top = terminal.Start($"top {scene.Orders} --interval 100ms");
        await top.WaitForTextAsync("  3  ");

        await scene.DoAsync("produce orders -p 0", string.Concat(Enumerable.Repeat("record\n", 4000)));
        await top.WaitForTextAsync("  4003  ");

        var screens = (await top.InterruptAsync()).Expect(ExitCode.Interrupted).Out;
        Assert.StartsWith("\e[H\e[JTIME", screens, StringComparison.Ordinal);
        Assert.Matches($"{scene.Orders} +3 +[1-9]", screens);
        Assert.Matches("BROKER +RECORDS-PER-SECOND", screens);
    }
}
