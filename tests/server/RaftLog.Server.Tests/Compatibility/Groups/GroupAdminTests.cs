using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>Group administration through librdkafka's AdminClient.</summary>
public sealed class GroupAdminTests(QuickGroupsBroker quick) : IClassFixture<QuickGroupsBroker>
{
    private string Bootstrap => quick.Broker.Bootstrap;

    [Fact]
    public async Task A_group_is_listed_described_and_its_offsets_are_read()
    {
        await Client.CreateTopicAsync(Bootstrap, "seen", 2);
        await GroupClient.ProduceAsync(Bootstrap, "seen", 2, 0, 40);
        using var member = new GroupClient(Bootstrap, "seen-group", "seen");
        await GroupClient.UntilAsync("all is read", () => member.Read.Count == 40);
        using var admin = Client.Admin(Bootstrap);

        var listed = await admin.ListConsumerGroupsAsync(
            new ListConsumerGroupsOptions { MatchStates = [ConsumerGroupState.Stable] }
        );
        var described = Assert.Single(
            (await admin.DescribeConsumerGroupsAsync(["seen-group"])).ConsumerGroupDescriptions
        );
        var offsets = Assert.Single(
            await admin.ListConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitions("seen-group", null)])
        );

        Assert.Contains(listed.Valid, static group => group.GroupId == "seen-group");
        Assert.Equal((ConsumerGroupState.Stable, "range"), (described.State, described.PartitionAssignor));
        var only = Assert.Single(described.Members);
        Assert.Equal(2, only.Assignment.TopicPartitions.Count);
        Assert.Equal("/127.0.0.1", only.Host);
        await GroupClient.UntilAsync("the last commit is there", () =>
            admin
                .ListConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitions("seen-group", null)])
                .Result[0]
                .Partitions.Sum(static row => row.Offset.Value) == 40
        );
        Assert.Equal(2, offsets.Partitions.Count);
    }

    [Fact]
    public async Task Altering_offsets_and_deleting_a_group_require_an_empty_group()
    {
        await Client.CreateTopicAsync(Bootstrap, "altered", 1);
        await GroupClient.ProduceAsync(Bootstrap, "altered", 1, 0, 10);
        using var admin = Client.Admin(Bootstrap);
        using (var member = new GroupClient(Bootstrap, "altered-group", "altered"))
        {
            await GroupClient.UntilAsync("all is read", () => member.Read.Count == 10);
            var rejected = await Assert.ThrowsAsync<AlterConsumerGroupOffsetsException>(() => AlterAsync(admin, 3));
            Assert.Equal(ErrorCode.UnknownMemberId, rejected.Results[0].Partitions[0].Error.Code);
            var kept = await Assert.ThrowsAsync<DeleteGroupsException>(() =>
                admin.DeleteGroupsAsync(["altered-group"])
            );
            Assert.Equal(ErrorCode.NonEmptyGroup, kept.Results[0].Error.Code);
        }

        await AlterAsync(admin, 3);
        using (var again = new GroupClient(Bootstrap, "altered-group", "altered"))
        {
            await GroupClient.UntilAsync("it goes on from there", () => again.Read.Count == 7);
        }

        await admin.DeleteConsumerGroupOffsetsAsync("altered-group", [new TopicPartition("altered", 0)]);
        var gone = await admin.ListConsumerGroupOffsetsAsync([
            new ConsumerGroupTopicPartitions("altered-group", [new TopicPartition("altered", 0)]),
        ]);
        Assert.Equal(Offset.Unset, gone[0].Partitions[0].Offset);
        await admin.DeleteGroupsAsync(["altered-group"]);
        var unknown = await Assert.ThrowsAsync<DeleteGroupsException>(() => admin.DeleteGroupsAsync(["altered-group"]));
        Assert.Equal(ErrorCode.GroupIdNotFound, unknown.Results[0].Error.Code);
    }

    [Fact]
    public async Task Metrics_show_members_lag_and_commits()
    {
        await Client.CreateTopicAsync(Bootstrap, "measured", 1);
        await GroupClient.ProduceAsync(Bootstrap, "measured", 1, 0, 10);
        using var member = new GroupClient(Bootstrap, "measured-group", "measured");
        await GroupClient.UntilAsync("all is read", () => member.Read.Count == 10);
        using var http = new HttpClient();
        var text = "";

        await GroupClient.UntilAsync("the lag is gone", () =>
        {
            text = http.GetStringAsync(
                new Uri($"http://{quick.Broker.Admin}/metrics"),
                TestContext.Current.CancellationToken
            ).Result;
            return text.Contains(
                "raftlog_group_lag{group=\"measured-group\",topic=\"measured\",partition=\"0\"} 0",
                StringComparison.Ordinal
            );
        });

        Assert.Contains("raftlog_group_members{group=\"measured-group\"} 1", text, StringComparison.Ordinal);
        Assert.Contains("raftlog_group_lag_max{group=\"measured-group\"} 0", text, StringComparison.Ordinal);
        Assert.Contains(
            "raftlog_group_rebalances_total{group=\"measured-group\",reason=\"member_joined\"}",
            text,
            StringComparison.Ordinal
        );
        Assert.Matches("raftlog_group_offset_commits_total [1-9]", text);
        Assert.Matches("raftlog_groups{state=\"Stable\"} [1-9]", text);
    }

    private static Task<List<AlterConsumerGroupOffsetsResult>> AlterAsync(IAdminClient admin, long offset) =>
        admin.AlterConsumerGroupOffsetsAsync([
            new ConsumerGroupTopicPartitionOffsets("altered-group", [new TopicPartitionOffset("altered", 0, offset)]),
        ]);
}
