using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Consumer groups, their lag, and offset resets.</summary>
[Collection(SharedCluster.Name)]
public sealed class GroupRoutesTests(SharedCluster cluster)
{
    private static readonly long Epoch = DateTimeOffset.UtcNow.AddMinutes(-30).ToUnixTimeMilliseconds();

    [Fact]
    public async Task Groups_of_all_coordinators_are_one_list()
    {
        await FillAsync("listed");
        for (var i = 0; i < 7; i++)
            await cluster.CommitAsync($"lister-{i}", "listed", i, 10);

        List<GroupSummary> groups = [];
        string? token = null;
        foreach (var api in cluster.All)
        {
            // A group whose lag lookup times out temporarily sorts elsewhere.
            var due = Enumerable.Range(4, 7).Skip(groups.Count).Take(3).Select(static lag => (long?)lag);
            var page = await api.UntilAsync<Page<GroupSummary>>(
                $"groups?topic=listed&sort=lag&limit=3&pageToken={token}",
                p => p.Items.Select(static g => g.Lag).SequenceEqual(due)
            );
            Assert.Equal(7, page.Total);
            groups.AddRange(page.Items);
            token = page.NextPageToken;
        }

        Assert.Null(token);
        Assert.Equal(
            Enumerable.Range(0, 7).Reverse().Select(static i => ($"lister-{i}", (long?)10 - i)),
            groups.Select(static group => (group.Id, group.Lag))
        );
        Assert.Equal(
            "lister-3",
            Assert
                .Single((await cluster.Api.GetAsync<Page<GroupSummary>>("groups?search=LISTER-3&state=empty")).Items)
                .Id
        );
        Assert.Equal(0, (await cluster.Api.GetAsync<Page<GroupSummary>>("groups?search=lister&state=Stable")).Total);
    }

    [Fact]
    public async Task A_share_group_is_selected_by_its_topic_and_sorted_by_its_lag()
    {
        foreach (var topic in (string[])["queued", "queued-other"])
            await FillAsync(topic);
        await cluster.CommitAsync("queued-consumers", "queued", 9, 10);
        await StartQueueAsync("queued-workers", "queued");
        await StartQueueAsync("queued-others", "queued-other");

        var page = await cluster.Api.UntilAsync<Page<GroupSummary>>("groups?topic=queued&sort=-lag&limit=1", static p =>
            p is { Total: 2, Items: [{ Id: "queued-workers" }] }
        );

        Assert.Equal(10, page.Items[0].Lag);
    }

    [Theory]
    [InlineData("name", "0 1")]
    [InlineData("-name", "4 3")]
    [InlineData("members", "0 1")]
    [InlineData("lag", "4 3")]
    public async Task A_page_in_any_order_has_the_topics_and_lags_of_its_groups(string sort, string expected)
    {
        var prefix = $"ordered{sort}.";
        foreach (var topic in "ba")
            await FillAsync(prefix + topic);
        for (var i = 0; i < 5; i++)
        {
            foreach (var topic in "ba")
                await cluster.CommitAsync(prefix + i, prefix + topic, i, 10);
        }

        var page = await cluster.Api.UntilAsync<Page<GroupSummary>>($"groups?search={prefix}&sort={sort}&limit=2", p =>
            string.Join(' ', p.Items.Where(static g => g.Lag is not null).Select(static g => g.Id[^1])) == expected
        );

        Assert.Equal(5, page.Total);
        Assert.All(page.Items, group =>
            Assert.Equal(
                ($"{prefix}a {prefix}b", 2 * (10 - (group.Id[^1] - '0'))),
                (string.Join(' ', group.Topics), (int?)group.Lag)
            )
        );
    }

    [Theory]
    [InlineData("a/b")]
    [InlineData("a%2Fb")]
    [InlineData("<b>grüße?#& +")]
    public async Task A_group_may_have_any_name(string name)
    {
        await cluster.CreateAsync("named");
        await cluster.CommitAsync(name, "named", 0);

        Assert.Equal(name, (await cluster.Api.GetAsync<GroupDetail>($"groups/{Uri.EscapeDataString(name)}")).Id);
    }

    [Fact]
    public async Task An_active_group_shows_its_assignments_and_rejects_offset_resets()
    {
        await FillAsync("joined");
        await cluster.CommitAsync("joiner", "joined", 4);
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "joiner",
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["joined"],
            TopicPartitions = [],
        };
        Assert.Equal(ErrorCode.None, await cluster.Kafka.ErrorAsync<ConsumerGroupHeartbeatResponse>(join, 1));

        foreach (var api in cluster.All)
        {
            var group = await api.GetAsync<GroupDetail>("groups/joiner");
            Assert.Equal(("consumer", "raw"), (group.Type, Assert.Single(group.Members).ClientId));
            Assert.Equal((null, new CountRange(6, 16)), (group.Lag, group.LagRange));
            Assert.Equal(
                [
                    new GroupPosition("joined", 0, 4, 10, 6, "m", LagRange: new(6, 6)),
                    new GroupPosition("joined", 1, null, 10, null, "m", LagRange: new(0, 10)),
                ],
                group.Positions.Select(static each => each with { LagMs = null, RetentionUsed = null })
            );
        }

        var preview = await cluster.Api.PostAsync<MoveEffect>(
            "groups/joiner/offsets",
            """{"topic":"joined","to":"end","dryRun":true}"""
        );
        Assert.Contains("has a member", preview.Obstacle, StringComparison.Ordinal);
        (await cluster.Api.SettledAsync("groups/joiner/offsets", """{"topic":"joined","to":"end"}""")).AssertProblem(
            409,
            "Stop its consumers first."
        );
    }

    [Fact]
    public async Task The_assignment_of_a_classic_member_is_read()
    {
        await FillAsync("classic");
        await cluster.CommitAsync("classic", "classic", 1);
        var join = new JoinGroupRequest
        {
            GroupId = "classic",
            SessionTimeoutMs = 120_000,
            RebalanceTimeoutMs = 60_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        };
        var joined = await cluster.Kafka.RoundTripAsync<JoinGroupResponse>(join, 3);

        // Version 0; one topic, its name; one partition, 1; no user data.
        byte[] assignment = [0, 0, 0, 0, 0, 1, 0, 7, .. "classic"u8, 0, 0, 0, 1, 0, 0, 0, 1, 255, 255, 255, 255];
        var sync = new SyncGroupRequest
        {
            GroupId = "classic",
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            Assignments = [new() { MemberId = joined.MemberId, Assignment = assignment }],
        };
        Assert.Equal(ErrorCode.None, await cluster.Kafka.ErrorAsync<SyncGroupResponse>(sync, 3));

        var group = await cluster.Api.GetAsync<GroupDetail>("groups/classic");

        Assert.Equal(("classic", "Stable", "range"), (group.Type, group.State, group.Assignor));
        Assert.Equal([null, joined.MemberId], group.Positions.Select(static position => position.Member));
    }

    [Theory]
    [InlineData("start", null, 0)]
    [InlineData("end", null, 10)]
    [InlineData("time", 7L, 7)]
    [InlineData("time", 99L, 10)]
    [InlineData("offset", 2L, 2)]
    [InlineData("shift", -1L, 3)]
    [InlineData("shift", long.MaxValue, 10)]
    public async Task A_dry_run_predicts_the_offset_reset(string to, long? value, long after)
    {
        var name = $"moved-{to}{value}";
        await FillAsync(name);
        await cluster.CommitAsync(name, name, 4, 5);
        var move =
            $$"""{"topic":"{{name}}","partitions":[0],"to":"{{to}}","value":{{(value is null ? "null" : $"\"{value + (to == "time" ? Epoch : 0)}\"")}}""";
        var expected = new MovedOffset(
            0,
            4,
            after,
            0,
            10,
            6,
            10 - after,
            Math.Max(0, after - 4),
            Math.Max(0, 4 - after),
            IsUpperBound: false
        );

        var preview = await cluster
            .All[1]
            .PostAsync<MoveEffect>($"groups/{name}/offsets", move + ""","dryRun":true}""");
        Assert.Equal((false, null, expected), (preview.IsApplied, preview.Obstacle, Assert.Single(preview.Partitions)));
        Assert.Equal([4, 5], await OffsetsAsync());

        var done = await cluster.All[1].PostAsync<MoveEffect>($"groups/{name}/offsets", move + "}");
        Assert.Equal((true, expected), (done.IsApplied, Assert.Single(done.Partitions)));
        Assert.Equal([after, 5], await OffsetsAsync());
        Assert.True(
            cluster.Kafka.Nodes.Log.HasMessage(
                $"OffsetCommit group {name} (offsets of {name}: 0 from 4 to {after}): None"
            )
        );

        async Task<IEnumerable<long?>> OffsetsAsync() =>
            (await cluster.Api.GetAsync<GroupDetail>($"groups/{name}")).Positions.Select(static each =>
                each.CommittedOffset?.Value
            );
    }

    [Fact]
    public async Task A_reset_plan_applies_once_and_only_if_offsets_are_unchanged_since_its_dry_run()
    {
        await FillAsync("planned");
        await cluster.CommitAsync("planned", "planned", 4);
        var preview = await cluster.Api.PostAsync<MoveEffect>(
            "groups/planned/offsets",
            """{"topic":"planned","to":"end","dryRun":true}"""
        );
        var plan =
            $$"""{"topic":"planned","to":"plan","plan":{{JsonSerializer.SerializeToNode(preview, ApiJson.Default.MoveEffect)?["partitions"]}}}""";
        var later = new RecordBatchBuilder();
        later.Append(Epoch, null, new byte[1]);
        await cluster.ProduceAsync("planned", 0, later.ToArray());

        var done = await cluster.Api.PostAsync<MoveEffect>("groups/planned/offsets", plan);
        Assert.Equal(
            [(10, 6, 1), (10, 0, 0)],
            done.Partitions.Select(static each => (each.After.Value, each.Skipped, each.LagAfter))
        );
        var again = await cluster.Api.PostAsync<MoveEffect>("groups/planned/offsets", plan);
        Assert.Equal([(10, 0), (10, 0)], again.Partitions.Select(static each => (each.After.Value, each.Skipped)));

        await cluster.CommitAsync("planned", "planned", 4, 7);
        (await cluster.Api.SettledAsync("groups/planned/offsets", plan)).AssertProblem(
            409,
            "planned-1 has changed since the preview"
        );
        Assert.Equal(
            [4, 7],
            (await cluster.Api.GetAsync<GroupDetail>("groups/planned")).Positions.Select(static each =>
                each.CommittedOffset?.Value
            )
        );
    }

    [Theory]
    [InlineData(""" "to":"plan" """, 400, "'plan' is required")]
    [InlineData(""" "to":"end","plan":[] """, 400, "is plan, and not allowed otherwise")]
    [InlineData(""" "to":"plan","plan":[] """, 400, "at least one partition")]
    [InlineData(""" "to":"plan","plan":[null] """, 400, "at least one partition")]
    [InlineData(
        """ "to":"plan","plan":[{"partition":0,"before":4,"after":1},{"partition":0,"before":4,"after":2}] """,
        400,
        "without duplicates"
    )]
    [InlineData(""" "to":"sideways" """, 400, "invalid at $.to")]
    [InlineData(""" "to":"offset" """, 400, "'value' is required")]
    [InlineData(""" "to":"end","value":1 """, 400, "shift, and not allowed otherwise")]
    [InlineData(""" "to":"time","value":-2 """, 400, "cannot be negative")]
    [InlineData(""" "to":"end","partitions":[] """, 400, "Omit it to reset all partitions.")]
    [InlineData(""" "to":"end","partitions":[2] """, 404, "has no partition 2")]
    [InlineData(""" "to":"shift","value":1 """, 400, "has no offset in unmoved-1 to shift")]
    public async Task An_invalid_offset_reset_changes_nothing(string fields, int status, string said)
    {
        await FillAsync("unmoved");
        await cluster.CommitAsync("unmoved", "unmoved", 4);

        (
            await cluster.Api.SettledAsync("groups/unmoved/offsets", $$"""{"topic":"unmoved",{{fields}}}""")
        ).AssertProblem(status, said);

        Assert.Equal(
            4,
            Assert.Single((await cluster.Api.GetAsync<GroupDetail>("groups/unmoved")).Positions).CommittedOffset?.Value
        );
    }

    /// <summary>Starts a share group at the first record of partition 0.</summary>
    private async Task StartQueueAsync(string group, string topic)
    {
        var start = new AlterShareGroupOffsetsRequest
        {
            GroupId = group,
            Topics = [new() { TopicName = topic, Partitions = [new()] }],
        };
        await cluster.Kafka.RoundTripAsync<AlterShareGroupOffsetsResponse>(start, 0, static response =>
            response is { ErrorCode: ErrorCode.None, Responses: [{ Partitions: [{ ErrorCode: ErrorCode.None }] }] }
        );
    }

    /// <summary>Two partitions of ten records, a millisecond apart.</summary>
    private async Task FillAsync(string topic)
    {
        await cluster.CreateAsync(topic, partitions: 2);
        var builder = new RecordBatchBuilder();
        for (var i = 0; i < 10; i++)
            builder.Append(Epoch + i, null, new byte[1]);
        for (var partition = 0; partition < 2; partition++)
            await cluster.ProduceAsync(topic, partition, builder.ToArray());
    }
}
