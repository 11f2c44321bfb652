using System.Text.Json;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests;

/// <summary>The CLI and the admin API preview the same effect for the same request.</summary>
public class SamePlanTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, "--to end", "end", null, "to 100, skipped 40, repeated 0")]
    [InlineData(0, "--to start", "start", null, "to 60, skipped 0, repeated 0")]
    [InlineData(0, "--by 70", "shift", 70, "to 70, skipped 10, repeated 0")]
    [InlineData(80, "--by -70", "shift", -70, "to 60, skipped 0, repeated 20")]
    [InlineData(80, "--to @500", "offset", 500, "to 100, skipped 20, repeated 0")]
    [InlineData(500, "--to @90", "offset", 90, "to 90, skipped 0, repeated 10")]
    public async Task A_reset_counts_only_the_records_in_the_log(
        long committed,
        string flags,
        string to,
        int? value,
        string expected
    )
    {
        var scene = await WithOffsets60To100Async();
        await CommitAsync(scene, scene.Billing, committed);

        var cli = await PreviewAsync(scene, $"group seek billing {flags}");
        var api = await PreviewAsync(
            $"groups/{scene.Billing}/offsets",
            new
            {
                topic = scene.Orders,
                to,
                value,
                dryRun = true,
            }
        );

        Assert.Equal((expected, expected), (ResetOf(cli, "to"), ResetOf(api, "after")));
    }

    [Fact]
    public async Task A_copy_keeps_the_offset_and_counts_only_the_records_in_the_log()
    {
        var scene = await WithOffsets60To100Async();
        await CommitAsync(scene, scene.Billing, 70);
        await CommitAsync(scene, scene.Payments, 10);

        var cli = await PreviewAsync(scene, "group seek billing --to-group payments");

        Assert.Equal("to 10, skipped 0, repeated 10", ResetOf(cli, "to"));
    }

    [Fact]
    public async Task A_copy_reads_the_logs_that_are_online()
    {
        await using var own = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(own);
        await scene.DoAsync("topic create orders -p 3 -r 1");
        for (var partition = 0; partition < 3; partition++)
            await scene.DoAsync($"produce orders -p {partition}", string.Concat(Enumerable.Repeat("order\n", 100)));
        await scene.DoAsync("group seek billing --topic orders --to start --yes");
        await scene.DoAsync("group seek payments --topic orders --to @80 --yes");
        await scene.DoAsync("topic trim orders --before @60 --yes");
        await own.Cluster[3].StopAsync();
        await Waiting.UntilAsync(async () =>
            (await own.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Partitions.Any(static p => p.Leader < 0)
        );

        var preview = await scene.DoAsync("group seek billing --to-group payments --dry-run -o json");

        // The deleted records of the offline partition are unknown.
        Assert.Equal(20 + 20 + 80, preview.Items[0].GetProperty("skipped").GetInt64());
    }

    [Theory]
    [InlineData("@10", "offset", 10, "60 0")]
    [InlineData("@75", "offset", 75, "75 15")]
    [InlineData("end", "end", null, "100 40")]
    public async Task A_trim_deletes_the_same_records(string position, string before, int? value, string expected)
    {
        var scene = await WithOffsets60To100Async();

        var cli = await PreviewAsync(scene, $"topic trim orders --before {position}");
        var api = await PreviewAsync(
            $"topics/{scene.Orders}/trim",
            new
            {
                before,
                value,
                dryRun = true,
            }
        );

        Assert.Equal(expected, $"{cli.GetProperty("newStart")} {cli.GetProperty("records")}");
        Assert.Equal(expected, $"{api.GetProperty("newStartOffset")} {api.GetProperty("deleted")}");
    }

    private static string ResetOf(JsonElement partition, string offsetField) =>
        $"to {partition.GetProperty(offsetField)}, skipped {partition.GetProperty("skipped")}, repeated {partition.GetProperty("repeated")}";

    private static async Task<JsonElement> PreviewAsync(CliScenario scene, string command) =>
        (await scene.DoAsync($"{command} --dry-run -o json")).Items[0].GetProperty("partitions")[0];

    private async Task<JsonElement> PreviewAsync(string path, object body) =>
        (await live.PostAsync(path, body)).GetProperty("partitions")[0];

    private async Task<CliScenario> WithOffsets60To100Async()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync("produce orders", string.Concat(Enumerable.Repeat("order\n", 100)));
        await scene.DoAsync("topic trim orders --before @60 --yes");
        return scene;
    }

    private Task CommitAsync(CliScenario scene, string group, long offset) =>
        live.Client.Admin.AlterGroupOffsetsAsync(
            group,
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = offset },
            Ct
        );
}
