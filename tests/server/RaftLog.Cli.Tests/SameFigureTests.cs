using System.Text.Json;

namespace RaftLog.Cli.Tests;

/// <summary>The CLI and the admin API show the same lag, and find the same records.</summary>
public class SameFigureTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Deleted_records_are_no_lag()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.DoAsync("topic trim orders -p 0 --before end --yes");

        await AssertLagAsync(scene, "2 in 2..2");
    }

    [Fact]
    public async Task An_assigned_partition_without_a_commit_makes_the_lag_a_range()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("group seek billing -t orders -p 0 --to @1 --yes");
        await using var consumer = live.Client.CreateConsumer<string, string>(
            new()
            {
                GroupId = scene.Billing,
                Topics = [scene.Orders],
                AckMode = AckMode.Manual, // the other modes commit the start offsets periodically
            }
        );
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        await records.MoveNextAsync();

        await AssertLagAsync(scene, " in 1..5");
        Assert.Contains("LAG 1..5", (await scene.DoAsync("group describe billing")).Rows);
    }

    [Fact]
    public async Task The_oldest_unread_record_has_its_age_and_a_warning_before_retention()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await using var producer = live.Client.CreateProducer<string, string>();
        foreach (var hours in (int[])[95, 90])
            await producer.SendAsync(
                scene.Orders,
                "k",
                "v",
                new RecordOptions { Timestamp = DateTimeOffset.UtcNow.AddHours(-hours) },
                Ct
            );
        await scene.DoAsync("group seek billing -t orders --to @1 --yes");
        Assert.Equal("", (await scene.DoAsync("group describe billing")).Error);
        await scene.DoAsync("topic config set orders retention.ms=100h --yes");

        var cli = await scene.Shell.UntilAsync(scene.Own("group describe billing -o json"), static each =>
            each.Error != ""
        );
        var api = await GetAsync($"groups/{scene.Billing}");

        Assert.Equal(
            (90, 90),
            (HoursOf(cli.Item.GetProperty("lagTimeMs")), HoursOf(api.GetProperty("lagMs").GetProperty("max")))
        );
        Assert.Contains($"offset 1 of {scene.Orders}-0 has used 90 %", cli.Error, StringComparison.Ordinal);
        Assert.Contains($"{api.GetProperty("warnings")[0]}", cli.Error, StringComparison.Ordinal);

        static int HoursOf(JsonElement ms) => (int)TimeSpan.FromMilliseconds(ms.GetDouble()).TotalHours;
    }

    [Fact]
    public async Task A_queue_is_not_told_that_retention_will_delete_its_records()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("queue create billing orders");
        await using var producer = live.Client.CreateProducer<string, string>();
        var options = new RecordOptions { Timestamp = DateTimeOffset.UtcNow.AddHours(-160) };
        await producer.SendAsync(scene.Orders, "k", "v", options, Ct);

        var cli = await scene.Shell.UntilAsync(scene.Own("group describe billing"), static each =>
            each.Error.Contains("% of its retention", StringComparison.Ordinal)
        );

        Assert.Contains("The topic's share.retention.policy decides", cli.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("paid=false")]
    [InlineData("count<1")]
    [InlineData("state=NEW")]
    [InlineData("line_count=0")]
    [InlineData("lineCount=0")]
    public async Task A_filter_finds_the_values_that_Protobuf_omits(string condition)
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        scene.Shell.Write(
            "order.proto",
            "syntax = 'proto3'; message Order { bool paid = 1; int32 count = 2; State state = 3; int32 line_count = 4; } enum State { NEW = 0; DONE = 1; }"
        );
        await scene.DoAsync("schema register orders-value order.proto");
        await scene.DoAsync(
            "produce orders --subject orders-value",
            "{\"paid\":true,\"count\":2,\"state\":\"DONE\",\"line_count\":1}\n{}"
        );

        await AssertFoundAsync(scene, $"--where {condition}", $"where={condition}", "1");
    }

    [Theory]
    [InlineData("--grep Müller", "search=Müller", "0")]
    [InlineData("--grep иван -i", "search=иван", "1")]
    [InlineData(@"--grep n.:\s12", "search=\"n\": 12", "1")]
    [InlineData("--where name=Müller", "where=name=Müller", "0")]
    [InlineData("--where n>2", "where=n>2", "1")]
    [InlineData("--where n<20 --grep ller", "where=n<20&search=ller", "0")]
    public async Task Escaped_JSON_is_found_by_its_text_and_its_fields(string flags, string query, string offsets)
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync(
            "produce orders",
            "{\"name\":\"M\\u00FCller\",\"n\":2}\n{\"name\":\"\\u0418ван\",\"n\":12}\nn>2"
        );

        await AssertFoundAsync(scene, flags, query, offsets);
    }

    private async Task AssertFoundAsync(CliScenario scene, string flags, string query, string offsets)
    {
        var cli = (await scene.DoAsync($"consume orders --until end -o json {flags}")).Items;
        var api = (await GetAsync($"topics/{scene.Orders}/records?{query}")).GetProperty("items").EnumerateArray();

        Assert.Equal((offsets, offsets), (OffsetsOf(cli), OffsetsOf(api)));

        static string OffsetsOf(IEnumerable<JsonElement> records) =>
            string.Join(' ', records.Select(static each => each.GetProperty("offset")));
    }

    [Fact]
    public async Task The_admin_API_accepts_the_units_of_the_CLI()
    {
        var scene = new CliScenario(live);
        await live.PostAsync(
            "topics",
            new { name = scene.Orders, configs = new Dictionary<string, string> { ["retention.ms"] = "7d" } }
        );
        await live.PostAsync(
            $"topics/{scene.Orders}/configs",
            new { set = new Dictionary<string, string> { ["retention.bytes"] = "1.5 GiB" } }
        );
        await scene.SettleAsync();

        var configs = await live.Client.Admin.DescribeTopicConfigAsync(scene.Orders, Ct);

        Assert.Equal(("604800000", "1610612736"), (configs["retention.ms"].Value, configs["retention.bytes"].Value));
    }

    private async Task AssertLagAsync(CliScenario scene, string expected)
    {
        await scene.Shell.UntilAsync(scene.Own("group describe billing -o json"), each =>
            $"{each.Item.GetProperty("lag")} in {each.Item.GetProperty("lagMin")}..{each.Item.GetProperty("lagMax")}"
            == expected
        );
        var listed = (await GetAsync($"groups?search={scene.Billing}")).GetProperty("items")[0];
        foreach (var group in (JsonElement[])[listed, await GetAsync($"groups/{scene.Billing}")])
        {
            var range = group.GetProperty("lagRange");
            Assert.Equal(
                expected,
                $"{group.GetProperty("lag")} in {range.GetProperty("min")}..{range.GetProperty("max")}"
            );
        }
    }

    private async Task<JsonElement> GetAsync(string path)
    {
        using var http = live.CreateAdminApiClient();
        return await http.GetFromJsonAsync<JsonElement>(path, Ct);
    }
}
