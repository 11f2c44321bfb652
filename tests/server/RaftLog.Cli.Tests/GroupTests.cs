using System.Text.Json;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog group</c></summary>
public class GroupTests(LiveCluster live)
{
    [Fact]
    public async Task A_shift_beyond_the_largest_offset_ends_at_the_log_end()
    {
        var scene = await CliScenario.SetAsync(live);
        var largest = new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = long.MaxValue };
        await live.Client.Admin.AlterGroupOffsetsAsync(scene.Billing, largest, TestContext.Current.CancellationToken);

        await scene.DoAsync("group seek billing --by 1 -p 0 --yes");

        var offsets = await live.Client.Admin.ListGroupOffsetsAsync(
            scene.Billing,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(2, offsets[new(scene.Orders, 0)]);
    }

    [Fact]
    public async Task Lag_is_what_is_left_in_each_partition()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.DoAsync("produce orders -p 2", "a\nb\n");

        string[] expected =
        [
            "GROUP TOPIC PARTITION COMMITTED END LAG CLIENT",
            "billing orders 0 1 2 1 -",
            "billing orders 1 1 2 1 -",
            "billing orders 2 1 4 3 -",
        ];
        await scene.Shell.UntilAsync(scene.Own("group lag billing"), outcome =>
            outcome.Rows.SequenceEqual(expected.Select(scene.Own))
        );
        await scene.Shell.UntilAsync(scene.Own("group describe billing"), static outcome =>
            outcome.Rows.Contains("LAG 5")
        );
        Assert.Contains(scene.Billing, (await scene.DoAsync("group list -q")).Lines);
        (await scene.RunAsync("group lag payments")).Fails(ExitCode.NotFound, "raftlog group list");
    }

    [Fact]
    public async Task Lag_is_unknown_without_committed_offsets()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await Samples.WorkerAsync(scene);

        var group = (await scene.DoAsync("group describe billing -o json")).Item;

        Assert.Equal(
            ("null", "null"),
            (group.GetProperty("lag").GetRawText(), group.GetProperty("members")[0].GetProperty("lag").GetRawText())
        );
        Assert.Contains("LAG 0..6", (await scene.DoAsync("group describe billing")).Rows);
    }

    [Fact]
    public async Task A_member_without_partitions_has_no_lag()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await using var one = Explaining.BackgroundProgram.Member(
            scene,
            scene.Orders,
            "one",
            Explaining.BackgroundProgram.Reads()
        );
        await using var other = Explaining.BackgroundProgram.Member(
            scene,
            scene.Orders,
            "other",
            Explaining.BackgroundProgram.Reads()
        );

        var outcome = await scene.Shell.UntilAsync(scene.Own("group describe billing -o json"), static outcome =>
            outcome.ExitCode == ExitCode.Success && Members(outcome).Select(PartitionsOf).Order().SequenceEqual([0, 1])
        );

        Assert.Equal(
            0,
            Members(outcome).Single(static member => PartitionsOf(member) == 0).GetProperty("lag").GetInt32()
        );

        static IEnumerable<JsonElement> Members(Outcome outcome) =>
            outcome.Item.GetProperty("members").EnumerateArray();
        static int PartitionsOf(JsonElement member) => member.GetProperty("partitions").GetInt32();
    }

    [Fact]
    public async Task Seek_and_explain_mention_the_partitions_without_an_offset()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.DoAsync("group seek payments -t orders -p 0 --to end --yes");

        var explained = await scene.Shell.UntilAsync($"explain group {scene.Payments} --for 100ms", static outcome =>
            outcome.Out.Contains("has consumed all records", StringComparison.Ordinal)
        );
        var preview = await scene.DoAsync("group seek payments --to end --dry-run");

        Assert.EndsWith(
            "all records of its partitions. It has neither an offset nor a member in 2 other partitions of its topics, so any records there may be unread.",
            explained.Lines[0],
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "and leaving 4 records unread in partitions without a committed offset.",
            preview.Lines[0],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Seek_shows_its_effect_and_stays_within_the_partitions()
    {
        var scene = await CliScenario.SetAsync(live);

        var preview = await scene.DoAsync(
            $"group seek billing --to {DisplayFormat.Time(CliScenario.Dawn.AddHours(1))} --dry-run"
        );
        Assert.Equal(
            [
                "Would reset the offsets of group billing in 3 partitions, skipping 0 records and reprocessing 2.",
                "TOPIC PARTITION FROM TO SKIPPED REPEATED",
                "orders 0 1 1 0 0",
                "orders 1 1 0 0 1",
                "orders 2 1 0 0 1",
            ],
            preview.Rows.Select(row =>
                row.Replace(scene.Billing, "billing", StringComparison.Ordinal)
                    .Replace(scene.Orders, "orders", StringComparison.Ordinal)
            )
        );
        await scene.DoAsync("group seek billing --by 9 -p 0 --yes");
        await scene.DoAsync("group seek billing --by -9 -p 1 --yes");

        Assert.Equal("2 0 1", await OffsetsAsync(scene.Billing));
    }

    [Fact]
    public async Task Seek_creates_a_group_only_when_given_the_topic()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        (await scene.RunAsync("group seek billing --to end --yes")).Fails(ExitCode.NotFound, "--topic");
        await scene.DoAsync("group seek billing --to end -t orders --yes");

        Assert.Equal("2 2 2", await OffsetsAsync(scene.Billing));
    }

    [Fact]
    public async Task Seek_and_delete_are_rejected_until_the_group_has_no_members()
    {
        var scene = await CliScenario.SetAsync(live);
        await Samples.WorkerAsync(scene);

        Assert.Equal(
            "worker-1",
            (await scene.DoAsync("group describe billing -o json"))
                .Item.GetProperty("members")[0]
                .GetProperty("instance")
                .GetString()
        );
        (await scene.RunAsync("group seek billing --to end --yes")).Fails(
            ExitCode.Conflict,
            "The group has 1 active member.",
            "raftlog group remove-member"
        );
        (await scene.RunAsync("group delete billing --yes")).Fails(
            ExitCode.Conflict,
            "NON_EMPTY_GROUP",
            "raftlog group remove-member"
        );
        (await scene.RunAsync("group remove-member billing worker-2 --yes")).Fails(
            ExitCode.NotFound,
            "has no member worker-2"
        );
        await scene.DoAsync("group remove-member billing worker-1 --yes");
        await scene.DoAsync("group delete billing --yes");

        Assert.Empty(await OffsetsAsync(scene.Billing));
    }

    private async Task<string> OffsetsAsync(string group) =>
        string.Join(
            ' ',
            (await live.Client.Admin.ListGroupOffsetsAsync(group, TestContext.Current.CancellationToken))
                .OrderBy(static o => o.Key.Partition)
                .Select(static o => o.Value)
        );
}
