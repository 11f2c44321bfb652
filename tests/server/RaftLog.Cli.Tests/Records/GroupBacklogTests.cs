using RaftLog.Cli.Tests.Operating;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Records;

/// <summary>Reading, listing and copying a group's backlog.</summary>
public class GroupBacklogTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_group_reads_to_a_position_commits_it_and_exits_0()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.DoAsync("produce orders -p 0", "later");

        Assert.Equal(
            ["order 3", "order 4", "order 5"],
            (await scene.DoAsync("consume orders -g billing --until @2")).Lines.Order()
        );
        Assert.Equal(["later"], (await scene.DoAsync("consume orders -g billing --until end")).Lines);
        Assert.Empty((await scene.DoAsync("consume orders -g billing --until end")).Lines);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_group_stops_at_an_open_transaction_and_passes_an_aborted_one()
    {
        var scene = await CliScenario.SetAsync(live);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);

        var blocked = await scene.DoAsync("consume orders -g billing --until end");
        await scene.DoAsync("txn abort payments --yes");
        var rest = await scene.Shell.UntilAsync(scene.Own("consume orders -g billing --until @99"), static outcome =>
            outcome.ExitCode == ExitCode.Success
        );

        Assert.Equal(3, blocked.Lines.Length);
        Assert.Contains("The output is incomplete.", blocked.Error, StringComparison.Ordinal);
        Assert.Empty(rest.Lines);
        Assert.Equal(4, (await live.Client.Admin.ListGroupOffsetsAsync(scene.Billing, Ct)).Values.Max());
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Two_members_share_the_backlog_and_both_exit()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        var members = await Task.WhenAll(
            Enumerable.Range(0, 2).Select(_ => scene.DoAsync("consume orders -g billing --until end"))
        );

        Assert.Equal(
            Enumerable.Range(0, 6).Select(static i => $"order {i}"),
            members.SelectMany(static member => member.Lines).Order()
        );
    }

    [Fact]
    public async Task A_committed_offset_beyond_the_log_end_is_not_an_empty_backlog()
    {
        var scene = await CliScenario.SetAsync(live);
        await live.Client.Admin.AlterGroupOffsetsAsync(
            scene.Billing,
            Enumerable.Range(0, 3).ToDictionary(p => new TopicPartition(scene.Orders, p), static p => p == 1 ? 99L : 2),
            Ct
        );

        (await scene.RunAsync("consume orders -g billing --until end")).Fails(ExitCode.Failed, "offset 99", "-p 1");
        await scene.DoAsync("group seek billing -t orders -p 1 --to start --yes");

        // The other partitions are beyond this position, but within their logs.
        Assert.Equal(["order 1"], (await scene.DoAsync("consume orders -g billing --until @1")).Lines);
    }

    [Fact]
    public async Task A_new_group_that_starts_at_the_end_gets_the_records_of_its_next_run()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);

        await scene.DoAsync("consume orders -g billing --from end --until end");
        await scene.DoAsync("produce orders", "new");

        Assert.Equal(["new"], (await scene.DoAsync("consume orders -g billing --from end --until end")).Lines);
    }

    [Fact]
    public async Task The_admin_API_deletes_a_share_groups_offsets()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        using var http = live.CreateAdminApiClient();

        using var reply = await http.DeleteAsync(scene.Own("groups/mailers/offsets/orders"), Ct);

        Assert.True(reply.IsSuccessStatusCode, await reply.Content.ReadAsStringAsync(Ct));
        Assert.Empty(await live.Client.Admin.ListShareOffsetsAsync(scene.Own("mailers"), Ct));
    }

    [Fact]
    public async Task A_share_groups_start_offsets_can_be_copied()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await scene.DoAsync("group seek mailers --by 1 --yes");

        await scene.DoAsync("group seek billing --to-group mailers --yes");

        Assert.Equal([1, 1, 1], (await live.Client.Admin.ListGroupOffsetsAsync(scene.Billing, Ct)).Values);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Reading_to_a_position_fails_if_the_topic_is_deleted()
    {
        var scene = await CliScenario.SetAsync(live);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);
        var reading = scene.Shell.Start(scene.Own("consume orders -g billing --until @99"));
        await reading.WaitForTextAsync("order 3");

        await scene.DoAsync("topic delete orders --yes");

        (await reading.Ended).Expect(ExitCode.NotFound);
    }

    [Fact]
    public async Task A_copy_of_a_groups_offsets_is_listed_with_its_lag()
    {
        var scene = await CliScenario.SetAsync(live);

        await scene.DoAsync("group seek payments --to-group billing -p 0 -p 2 --yes");

        await scene.Shell.UntilAsync("group list", list =>
            list.Rows.Any(row => row.Split(' ') is [var group, _, _, "0", "2", ..] && group == scene.Payments)
        );
        (await scene.RunAsync("group seek payments --to-group alice --yes")).Fails(ExitCode.NotFound);
        (await scene.RunAsync("group seek payments --to-group billing -p 9 --yes")).Fails(
            ExitCode.NotFound,
            "no committed offsets"
        );
    }
}
