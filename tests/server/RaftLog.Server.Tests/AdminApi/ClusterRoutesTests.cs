using System.Net;
using RaftLog.Admin.Models;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>The overview, broker, topic, Raft and event routes of a healthy cluster, and invalid requests.</summary>
[Collection(SharedCluster.Name)]
public sealed class ClusterRoutesTests(SharedCluster cluster)
{
    [Fact]
    public async Task Every_broker_reports_the_balancer_state_of_the_controller()
    {
        foreach (var api in cluster.All)
        {
            var balancer = await api.UntilAsync<BalancerDetail>("balancer", static each => each.State is not null);

            Assert.Equal(("off", "Replicas are reassigned only on request."), (balancer.State, balancer.Detail));
            Assert.Equal(
                (8, 900_000, 0),
                (balancer.ReassignmentsMax, balancer.BrokerDownTimeoutMs, balancer.Excluded.Count)
            );
        }
    }

    [Fact]
    public async Task Every_broker_responds_for_all_brokers()
    {
        await cluster.CreateAsync("traffic");
        await cluster.ProduceAsync("traffic", 0, Batches.Of("a", "b", "c"));

        foreach (var api in cluster.All)
        {
            var overview = await api.UntilAsync<Overview>("overview", static o =>
                o.Health == ClusterHealth.Healthy && o.Traffic.Sum(static t => t.Produce.Count) > 0
            );
            Assert.Equal((3, 3, "User:ANONYMOUS"), (overview.Counts.Brokers, overview.Counts.BrokersUp, overview.User));
            Assert.Equal([1, 2, 3], overview.Traffic.Select(static t => t.Broker));
            Assert.True(
                overview.Traffic.Sum(static t => t.RecordsIn) >= 3
                    && overview.Traffic.Sum(static t => t.Produce.Seconds) > 0
            );

            var brokers = (
                await api.UntilAsync<BrokerList>("brokers", static list =>
                    list.Items.Count(static b => b.IsController) == 1
                )
            ).Items;
            Assert.All(brokers, static broker => Assert.Equal(BrokerAvailability.Up, broker.State));
            Assert.Equal([false, true], brokers[0].Checks.Select(static check => check.IsAdvisory).Distinct().Order());
            Assert.Equal(
                cluster.Kafka.Nodes.Brokers.Select(static b => b.KafkaEndpoints[0].Port),
                brokers.Select(static b => b.Listeners[0].Port)
            );

            var disks = (await api.GetAsync<DiskList>("disks")).Items;
            Assert.Equal(["/data/node-1", "/data/node-2", "/data/node-3"], disks.Select(static disk => disk.Path));
            Assert.Contains(disks, static disk => disk.LogBytes > 0 && disk.Largest[0].Bytes > 0);
        }
    }

    [Fact]
    public async Task A_topic_shows_its_replicas_and_offsets_on_a_broker_without_a_replica()
    {
        await cluster.CreateAsync("shown", partitions: 2, replicas: 2);
        await cluster.ProduceAsync("shown", 1, Batches.Of("a", "b", "c"));

        foreach (var api in cluster.All)
        {
            var topic = await api.UntilAsync<TopicDetail>("topics/shown", static t =>
                t.Summary.Records == 3
                && t.Partitions.All(static p => p is { State: PartitionCondition.Healthy, Lag: 0 })
            );

            Assert.Equal(new TopicSummary("shown", false, 2, 2, "delete", topic.Summary.Bytes, 3, 0, 0), topic.Summary);
            Assert.Equal([0, 3], topic.Partitions.Select(static p => p.EndOffset?.Value));
            Assert.Equal(
                [MemberRole.Leader, MemberRole.Follower, MemberRole.Witness],
                topic.Partitions[1].Replicas.Select(static r => r.Role).Order()
            );
        }

        await Waiting.UntilAsync(async () =>
            (await cluster.Api.SendAsync("topics/shown")).Text.Contains("\"endOffset\":\"3\"", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("name", "a b c")]
    [InlineData("-name", "c b a")]
    [InlineData("-partitions", "b a c")]
    [InlineData("records", "b a c")]
    [InlineData("-bytes", "c a b")]
    public async Task Topics_are_searched_sorted_and_paged(string sort, string expected)
    {
        var prefix = $"paged{sort}.";
        foreach (var name in "cab")
            await cluster.CreateAsync(prefix + name, partitions: name == 'b' ? 2 : 1);
        await cluster.ProduceAsync(prefix + 'a', 0, Batches.Of(new string('x', 2000)));
        await cluster.ProduceAsync(prefix + 'c', 0, Batches.Of(new string('x', 2000), new string('x', 2000)));
        var path = $"topics?search={prefix.ToUpperInvariant()}&sort={sort}&limit=2";

        var first = await cluster.All[1].GetAsync<Page<TopicSummary>>(path);
        var second = await cluster.All[2].GetAsync<Page<TopicSummary>>($"{path}&pageToken={first.NextPageToken}");

        Assert.Equal(
            expected,
            string.Join(' ', first.Items.Concat(second.Items).Select(static topic => topic.Name[^1]))
        );
        Assert.Equal((3, 3, null), (first.Total, second.Total, second.NextPageToken));
        (await cluster.Api.SendAsync($"events?pageToken={first.NextPageToken}")).AssertProblem(
            400,
            "invalid for this list"
        );
    }

    [Fact]
    public async Task A_topic_is_created_once_and_not_by_a_dry_run()
    {
        const string Topic =
            """{"name":"made","partitions":2,"replicationFactor":3,"configs":{"retention.ms":"60000"}""";
        var api = cluster.All[2];

        Assert.Equal(
            new TopicReceipt("made", 2, 3, false),
            await api.PostAsync<TopicReceipt>("topics", Topic + ""","dryRun":true}""")
        );
        (await api.SendAsync("topics/made")).AssertProblem(404, "There is no topic 'made'.");
        var created = await api.SendAsync("topics", Topic + "}");

        Assert.Equal((HttpStatusCode.Created, "/api/v1/topics/made"), (created.Status, created.Headers["Location"]));
        (await api.SettledAsync("topics", Topic + "}")).AssertProblem(409, "already exists");
        var configs = await api.SettledAsync("topics/made/configs");
        var byName = configs.As<ConfigList>().Items.ToDictionary(static config => config.Name);
        Assert.Equal(
            ("60000", ValueSource.Topic, ValueSource.Default),
            (byName["retention.ms"].Value, byName["retention.ms"].Source, byName["segment.ms"].Source)
        );
        Assert.Equal(
            HttpStatusCode.NotModified,
            (
                await api.SendAsync("topics/made/configs", alter: r =>
                    r.Headers.Add("If-None-Match", configs.Headers["ETag"])
                )
            ).Status
        );

        var audited = Assert.Single(
            (
                await cluster.Api.GetAsync<Page<ClusterEvent>>(
                    "events?kind=audit&search=topic made (created): succeeded"
                )
            ).Items
        );
        Assert.Equal(3, audited.Broker);
        Assert.Contains("on listener admin", audited.Message, StringComparison.Ordinal);
        Assert.Contains(
            (await cluster.Api.GetAsync<Page<ClusterEvent>>("events?kind=topic&limit=1000")).Items,
            static each => each.Topic == "made"
        );
    }

    [Fact]
    public async Task A_creation_is_listed_once_and_its_audit_event_only_under_the_audit_kind()
    {
        await cluster.CreateAsync("told");

        await cluster.Api.UntilAsync<Page<ClusterEvent>>(
            "events?kind=audit&search=CreateTopics topic told (",
            static page => page.Total > 0
        );
        var told = await cluster.Api.UntilAsync<Page<ClusterEvent>>("events?search=topic told (", static page =>
            page.Items.Any(static each => each.Kind == BrokerEventKind.Topic)
        );

        Assert.StartsWith(
            "Created topic told ",
            Assert.Single(told.Items, static each => each.Level == Severity.Info).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Configs_of_another_broker_come_from_that_broker()
    {
        var configs = (await cluster.Api.GetAsync<ConfigList>("brokers/3/configs")).Items;

        Assert.Equal("3", configs.Single(static config => config.Name == "node.id").Value);
    }

    [Fact]
    public async Task Raft_shows_the_metadata_group_and_partitions_in_their_order()
    {
        await cluster.CreateAsync("rafted", partitions: 11);

        var raft = await cluster.Api.UntilAsync<RaftOverview>("raft?search=rafted/", static r =>
            r.Metadata.Members.All(static member => member.Lag == 0)
        );

        Assert.Equal(
            raft.Metadata.Leader,
            Assert.Single(raft.Metadata.Members, static member => member.Role == MemberRole.Leader).Broker
        );
        Assert.Equal(Enumerable.Range(0, 11), raft.Items.Select(static partition => partition.Partition));
        Assert.True(raft.Elections.Sum(static counts => counts.Won) > 11);
        Assert.Equal(
            0,
            (await cluster.Api.GetAsync<RaftOverview>("raft?search=rafted/&troubled=true&sort=-lag")).Total
        );
    }

    [Theory]
    [InlineData("nowhere", null, 404, "There is no route /api/v1/nowhere")]
    [InlineData("/api/v2/topics", null, 404, "/openapi/v1.json lists")]
    [InlineData("overview", "{}", 405, "supports GET, not POST")]
    [InlineData("topics?serach=x", null, 400, "Unknown parameter 'serach'. This route accepts search, internal")]
    [InlineData("topics?limit=0", null, 400, "an integer from 1 to 1000")]
    [InlineData("topics?limit=1&limit=2", null, 400, "given 2 times")]
    [InlineData("topics?sort=size", null, 400, "one of: name, -name, partitions")]
    [InlineData("topics?pageToken=%25", null, 400, "invalid for this list")]
    [InlineData("brokers/9/configs", null, 404, "The brokers are 1, 2, 3.")]
    [InlineData("groups/nobody", null, 404, "There is no group 'nobody'.")]
    [InlineData("topics", "", 400, "name (required), partitions")]
    [InlineData("topics", "null", 400, "name (required)")]
    [InlineData("topics", """{"name":null}""", 400, "invalid at $.name")]
    [InlineData("topics", """{"name":"t","dryrun":true}""", 400, "invalid at $.dryrun")]
    [InlineData("topics", """{"name":"t","dryRun":true,"dryRun":false}""", 400, "invalid at $.dryRun")]
    [InlineData("topics", """{"name":"t","partitions":"many"}""", 400, "invalid at $.partitions")]
    [InlineData("topics", """{"name":"\ud800"}""", 400, "invalid at $.name")]
    [InlineData("topics", """{"name":"a b"}""", 400, "Topic name is invalid")]
    [InlineData("topics", """{"name":"t","replicationFactor":4}""", 400, "The topic cannot be created")]
    [InlineData("topics", """{"name":"t","configs":{"retention.ms":"soon"}}""", 400, "retention.ms")]
    public async Task Invalid_input_is_reported(string path, string? body, int status, string said) =>
        (await cluster.Api.SettledAsync(path, body)).AssertProblem(status, said);

    [Fact]
    public async Task A_body_may_have_a_byte_order_mark_and_is_limited_in_size()
    {
        Assert.Equal(
            "bom",
            (
                await cluster.Api.PostAsync<TopicReceipt>(
                    "topics",
                    "\uFEFF{\r\n\t\"name\": \"bom\", \"dryRun\": true\r\n}"
                )
            ).Name
        );

        var reply = await cluster.Api.SendAsync("topics", new string(' ', 9 << 20), static request =>
            request.Headers.ExpectContinue = true
        );

        reply.AssertProblem(413, "too large");
    }

    [Fact]
    public async Task A_body_with_too_many_values_is_rejected()
    {
        var body = $$"""{"topic":"t","to":"start","partitions":[{{string.Join(',', new int[250_000])}}]}""";

        (await cluster.Api.SendAsync("groups/g/offsets", body)).AssertProblem(413, "more than 250000 JSON values");
    }
}
