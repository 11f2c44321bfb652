using System.Text;
using System.Text.Json.Nodes;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>The management routes on three brokers, where most requests are forwarded to another broker.</summary>
[Collection(SharedCluster.Name)]
public sealed class ManagementRoutesTests(SharedCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task Any_broker_changes_only_the_named_configs_and_a_dry_run_changes_none()
    {
        const string Path = "topics/m-configs/configs";
        await cluster.CreateAsync("m-configs");

        await cluster.All[1].PostAsync<ChangeReceipt>(Path, """{"set":{"retention.ms":"-1","segment.ms":"90000"}}""");
        var dryRun = await cluster.All[2].PostAsync<ChangeReceipt>(Path, """{"delete":["segment.ms"],"dryRun":true}""");
        await Api.PostAsync<ChangeReceipt>(Path, """{"delete":["retention.ms"]}""");

        Assert.False(dryRun.IsApplied);
        var set = Assert.Single((await Api.GetAsync<ConfigList>(Path)).Items, static c =>
            c.Source == ValueSource.Topic
        );
        Assert.Equal(("segment.ms", "90000"), (set.Name, set.Value));
    }

    [Fact]
    public async Task A_previewed_trim_keeps_the_records_that_arrived_later()
    {
        const string Path = "topics/m-trim/trim";
        await cluster.CreateAsync("m-trim", partitions: 3);
        for (var partition = 0; partition < 3; partition++)
            await cluster.ProduceAsync("m-trim", partition, Batches.Of("a", "b"));

        var preview = await Api.SettledAsync(Path, """{"before":"end","dryRun":true}""");
        await cluster.ProduceAsync("m-trim", 1, Batches.Of("later"));
        var plan = JsonNode.Parse(preview.Text)?["partitions"];
        var effect = await Api.PostAsync<TrimEffect>(Path, $$"""{"before":"plan","plan":{{plan}} }""");

        Assert.Equal([new(0, 0, 2, 2, 0), new(1, 0, 2, 2, 1), new(2, 0, 2, 2, 0)], effect.Partitions);
        var kept = Assert.Single((await Api.GetAsync<RecordPage>("topics/m-trim/records")).Items);
        Assert.Equal("later", TextOf(kept.Value));
    }

    [Fact]
    public async Task A_trim_by_time_keeps_the_first_record_at_that_time()
    {
        await cluster.CreateAsync("m-time");
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        byte[] value = [1];
        await cluster.ProduceAsync(
            "m-time",
            0,
            new RecordBatchBuilder().Append(now - 1, value, value).Append(now, value, value).ToArray()
        );

        Assert.Equal((0, 1, 1), (await TrimAsync(now - 1), await TrimAsync(now), await TrimAsync(now + 1)));

        async Task<long> TrimAsync(long time) =>
            (await Api.PostAsync<TrimEffect>("topics/m-time/trim", $$"""{"before":"time","value":{{time}} }"""))
                .Partitions[0]
                .Deleted;
    }

    [Fact]
    public async Task A_trim_by_time_keeps_records_without_a_timestamp_and_a_reset_warns_of_them()
    {
        await cluster.CreateAsync("m-untimed");
        await cluster.ProduceAsync("m-untimed", 0, new RecordBatchBuilder().Append(-1, default, "new"u8).ToArray());
        await cluster.CommitAsync("m-untimed", "m-untimed", 0);

        var reply = await Api.SettledAsync("topics/m-untimed/trim", """{"before":"time","value":1000}""");
        var reset = await Api.PostAsync<MoveEffect>(
            "groups/m-untimed/offsets",
            """{"topic":"m-untimed","to":"time","value":1000,"dryRun":true}"""
        );

        reply.AssertProblem(409, "has no timestamp");
        Assert.Contains("has no timestamp", reset.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Even_the_preview_rejects_a_trim_of_a_compacted_topic()
    {
        await cluster.CreateAsync("m-compact");
        await Api.PostAsync<ChangeReceipt>("topics/m-compact/configs", """{"set":{"cleanup.policy":"compact"}}""");

        var reply = await Api.SettledAsync("topics/m-compact/trim", """{"before":"end","dryRun":true}""");

        reply.AssertProblem(400, "its cleanup.policy is compact");
    }

    [Fact]
    public async Task A_recreated_topic_is_not_deleted_under_its_former_id()
    {
        await cluster.CreateAsync("m-again");
        var path = $"topics/m-again?topicId={(await Api.GetAsync<TopicDetail>("topics/m-again")).Id}";

        (await Api.DeleteAsync("topics/m-again?topicId=")).AssertProblem(400, "topicId is empty");
        (await Api.DeleteAsync(path)).As<ChangeReceipt>();
        (await Api.DeleteAsync(path)).AssertProblem(404, "There is no topic");
        await cluster.CreateAsync("m-again");

        (await Api.DeleteAsync(path)).AssertProblem(409, "has been recreated");
    }

    [Fact]
    public async Task Offsets_and_groups_are_deleted_and_the_offsets_topic_shows_it()
    {
        const string Group = "groups/m%2F%C3%BC";
        foreach (var topic in (string[])["m-old", "m-new"])
        {
            await cluster.CreateAsync(topic);
            await cluster.CommitAsync("m/ü", topic, 4711);
        }

        (await Api.DeleteAsync($"{Group}/offsets/m-old")).As<ChangeReceipt>();
        Assert.Equal("m-new", Assert.Single((await Api.GetAsync<GroupDetail>(Group)).Positions).Topic);
        (await cluster.All[1].DeleteAsync(Group)).As<ChangeReceipt>();
        (await cluster.All[2].DeleteAsync(Group)).AssertProblem(404, "the group does not exist");

        const string Key = """{"group":"m/ü","topic":"m-old","partition":0,"type":"OffsetCommit"}""";
        var search = $"topics/__consumer_offsets/records?search={Uri.EscapeDataString(Key)}";
        var records = (await Api.GetAsync<RecordPage>($"{search}&internalFormat=json")).Items;
        Assert.Equal((Key, null), (TextOf(records[0].Key), TextOf(records[0].Value)));
        Assert.StartsWith("""{"offset":4711,""", TextOf(records[1].Value), StringComparison.Ordinal);
        Assert.Empty((await Api.GetAsync<RecordPage>(search)).Items);
        (await Api.SettledAsync("topics/__consumer_offsets/trim", """{"before":"end"}""")).AssertProblem(
            400,
            "internal"
        );
    }

    [Fact]
    public async Task Quotas_are_set_listed_and_removed()
    {
        const string Entity = """ "entity":[{"type":"client-id","name":"m-client"},{"type":"user","name":null}]""";

        await Api.PostAsync<ChangeReceipt>("quotas", $$"""{ {{Entity}},"set":{"request_percentage":12.5} }""");

        var listed = Assert.Single((await Api.GetAsync<Page<EntityQuotas>>("quotas?search=m-client")).Items);
        Assert.Equal([new("user", null), new("client-id", "m-client")], listed.Entity);
        Assert.Equal(new("request_percentage", 12.5), Assert.Single(listed.Values));
        await Api.PostAsync<ChangeReceipt>("quotas", $$"""{ {{Entity}},"delete":["request_percentage"]}""");
        Assert.Empty((await Api.GetAsync<Page<EntityQuotas>>("quotas?search=m-client")).Items);
    }

    [Fact]
    public async Task Open_transactions_are_listed_first_and_only_the_listed_one_is_aborted()
    {
        await cluster.CreateAsync("m-txn");
        await cluster.InitProducerAsync("m-idle");
        var producer = await cluster.InitProducerAsync("m-open");
        await cluster.Kafka.RoundTripAsync<AddPartitionsToTxnResponse>(
            TransactionRequests.Add("m-open", producer, "m-txn"),
            3
        );

        var first = await Api.GetAsync<Page<TransactionSummary>>("transactions?search=m-&limit=1");
        var second = await cluster
            .All[1]
            .GetAsync<Page<TransactionSummary>>($"transactions?search=m-&limit=1&pageToken={first.NextPageToken}");

        Assert.True(first.Items is [{ Id: "m-open", State: "Ongoing", OpenMs: >= 0, Topics: [{ Topic: "m-txn" }] }]);
        Assert.True(second is { Total: 2, NextPageToken: null, Items: [{ Id: "m-idle", OpenMs: null }] });
        (await Api.SettledAsync("transactions/m-idle/abort", "{}")).AssertProblem(409, "its state is Empty");
        (await Api.SettledAsync("transactions/m-open/abort", """{"startedAt":1}""")).AssertProblem(409, "has ended");

        // On a slow machine the response reports that the markers are still being written.
        await Api.SendAsync("transactions/m-open/abort", $$"""{"startedAt":{{first.Items[0].StartedAt}} }""");
        await Api.UntilAsync<Page<TransactionSummary>>("transactions?search=m-&state=Ongoing", static page =>
            page.Total == 0
        );
        Assert.Equal(
            ErrorCode.ProducerFenced,
            await cluster.Kafka.ErrorAsync<EndTxnResponse>(TransactionRequests.End("m-open", producer, true), 3)
        );
    }

    [Theory]
    [InlineData("topics/m-bad/configs", "{}", 400, "changes nothing")]
    [InlineData("topics/m-bad/configs", """{"set":{"retention.ms":"soon"}}""", 400, "retention.ms")]
    [InlineData("topics/m-bad/configs", """{"set":{"retention.ms":null}}""", 400, "'set' contains null")]
    [InlineData("topics/m-bad/configs", """{"delete":[null]}""", 400, "'delete' contains null")]
    [InlineData("topics/m-bad/partitions", """{"count":1}""", 400, "2 partition")]
    [InlineData("topics/m-bad/trim", "{}", 400, "before (required)")]
    [InlineData("topics/m-bad/trim", """{"before":0}""", 400, "$.before")]
    [InlineData("topics/m-bad/trim", """{"before":"time"}""", 400, "Specify 'value'")]
    [InlineData("topics/m-bad/trim", """{"before":"time","value":-1}""", 400, "cannot be negative")]
    [InlineData("topics/m-bad/trim", """{"before":"offset","value":0}""", 400, "Select one partition")]
    [InlineData("topics/m-bad/trim", """{"before":"offset","value":9,"partitions":[0]}""", 400, "beyond the end")]
    [InlineData("topics/m-bad/trim", """{"before":"end","partitions":[]}""", 400, "at least one partition")]
    [InlineData("topics/m-bad/trim", """{"before":"end","partitions":[2]}""", 404, "no partition 2")]
    [InlineData("topics/m-bad/trim", """{"before":"plan","plan":[null]}""", 400, "contains null")]
    [InlineData("topics/m-bad/trim", """{"before":"end","topicId":"other"}""", 409, "has been recreated")]
    [InlineData("topics/m-bad/partitions/0/reassignment", """{"replicas":[9]}""", 400, "broker 9")]
    [InlineData("topics/m-bad/partitions/0/reassignment", """{"replicas":[1,2]}""", 400, "allow a replication factor")]
    [InlineData("users", """{"name":"User:anna","password":"p"}""", 400, "Omit the prefix")]
    [InlineData("users", """{"name":"anna","password":""}""", 400, "from 1 to 1024 characters")]
    [InlineData("users/nobody/password", """{"password":"p"}""", 404, "There is no user 'nobody'")]
    [InlineData(
        "acls",
        """{"acls":[{"principal":"User:a","operation":"read","resourceType":"topic","resourceName":"t"}]}""",
        409,
        "Set security.authorizer"
    )]
    [InlineData("quotas", """{"entity":[{"type":"user"}],"delete":["x"]}""", 400, "$.entity[0]")]
    [InlineData("quotas", """{"entity":[{"type":"team","name":"a"}],"delete":["x"]}""", 400, "team")]
    [InlineData("quotas", """{"entity":[{"type":"user","name":"a"}],"set":{"speed":1}}""", 400, "speed")]
    [InlineData(
        "quotas",
        """{"entity":[{"type":"user","name":"User:a"}],"set":{"request_percentage":1}}""",
        400,
        "prefix"
    )]
    [InlineData("transactions/m-unknown/abort", "{}", 404, "'m-unknown' cannot be aborted")]
    public async Task Invalid_input_is_explained(string path, string body, int status, string error)
    {
        await cluster.CreateAsync("m-bad", partitions: 2);

        (await Api.SettledAsync(path, body)).AssertProblem(status, error);
    }

    private static string? TextOf(StoredBytes? bytes) => bytes is null ? null : Encoding.UTF8.GetString(bytes.Base64);
}
