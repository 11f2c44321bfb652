using RaftLog.Client.Metadata;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Client.Tests.Consuming;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Admin;

public abstract class GroupAdminTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_groups_offsets_are_set_listed_and_deleted_and_then_the_group()
    {
        await using var client = broker.Connect();
        var (topic, group) = (await CreateTopicAsync(client), BrokerUnderTest.NewTopic());
        var (first, second) = (new TopicPartition(topic, 0), new TopicPartition(topic, 1));

        await client.Admin.AlterGroupOffsetsAsync(
            group,
            new Dictionary<TopicPartition, long> { [first] = 7, [second] = 9 },
            Ct
        );
        var both = await client.Admin.ListGroupOffsetsAsync(group, Ct);
        await client.Admin.DeleteGroupOffsetsAsync(group, [first], Ct);
        var one = await client.Admin.ListGroupOffsetsAsync(group, Ct);
        var listed = await client.Admin.ListGroupsAsync(Ct).SingleAsync(g => g.GroupId == group, Ct);
        var description = await client.Admin.DescribeGroupAsync(group, Ct);
        await client.Admin.DeleteGroupAsync(group, Ct);

        Assert.Equal(new Dictionary<TopicPartition, long> { [first] = 7, [second] = 9 }, both);
        Assert.Equal(new Dictionary<TopicPartition, long> { [second] = 9 }, one);
        Assert.Equal("Empty", listed.State);
        Assert.Equal("Empty", description.State);
        Assert.Empty(description.Members);
        Assert.Equal(
            ErrorCode.GroupIdNotFound,
            (await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DeleteGroupAsync(group, Ct))).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupIdNotFound,
            (await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DescribeGroupAsync(group, Ct))).ErrorCode
        );
    }

    [Fact]
    public async Task A_retried_description_does_not_invent_a_group()
    {
        await using var client = broker.Connect();
        broker.Proxy.Plan(ApiKey.ConsumerGroupDescribe, Fault.RespondLoading);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.DescribeGroupAsync(BrokerUnderTest.NewTopic(), Ct)
        );

        Assert.Equal(ErrorCode.GroupIdNotFound, failure.ErrorCode);
    }

    [Fact]
    public async Task A_group_with_members_can_be_described_but_not_altered()
    {
        await using var client = broker.Connect();
        var (topic, group) = (await CreateTopicAsync(client), BrokerUnderTest.NewTopic());
        var memberId = await JoinAsync(client, group, topic);

        var description = await client.Admin.DescribeGroupAsync(group, Ct);
        var offsets = new Dictionary<TopicPartition, long> { [new TopicPartition(topic, 0)] = 7 };

        Assert.Equal(("Stable", "range"), (description.State, description.Assignor));
        var member = Assert.Single(description.Members);
        Assert.Equal((memberId, "raftlog"), (member.MemberId, member.ClientId));
        Assert.Equal([new TopicPartition(topic, 1)], member.Partitions);
        foreach (
            var change in (Func<Task>[])
                [
                    () => client.Admin.DeleteGroupAsync(group, Ct),
                    () => client.Admin.AlterGroupOffsetsAsync(group, offsets, Ct),
                ]
        )
            Assert.Contains(
                "Stop the group's consumers first.",
                (await Assert.ThrowsAsync<RaftLogException>(change)).Message,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_member_is_removed_and_an_unknown_member_is_reported()
    {
        await using var client = broker.Connect();
        var (topic, group) = (await CreateTopicAsync(client), BrokerUnderTest.NewTopic());
        await JoinAsync(client, group, topic);
        var members = (await client.Admin.DescribeGroupAsync(group, Ct)).Members;

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.RemoveGroupMembersAsync(group, [new() { MemberId = "nobody" }], Ct)
        );
        await client.Admin.RemoveGroupMembersAsync(group, members, Ct);

        Assert.Equal(ErrorCode.UnknownMemberId, failure.ErrorCode);
        Assert.Contains("Member nobody", failure.Message, StringComparison.Ordinal);
        Assert.Empty((await client.Admin.DescribeGroupAsync(group, Ct)).Members);
    }

    [Fact]
    public async Task A_group_created_during_a_lookup_is_found()
    {
        await using var client = broker.Connect();
        await using var others = broker.Connect(); // not blocked by the held response
        var (topic, group) = (await CreateTopicAsync(others), BrokerUnderTest.NewTopic());
        await client.Admin.ListGroupOffsetsAsync(group, Ct); // waits for the coordinator
        var before = broker.Proxy.Requests.GetValueOrDefault(ApiKey.ConsumerGroupDescribe);
        broker.Proxy.Plan(ApiKey.ConsumerGroupDescribe, Fault.HoldResponse);

        var describing = client.Admin.DescribeGroupAsync(group, Ct);
        while (broker.Proxy.Requests.GetValueOrDefault(ApiKey.ConsumerGroupDescribe) == before)
            await Task.Yield();
        await using var member = others.CreateConsumer<string, string>(new() { GroupId = group, Topics = [topic] });
        await using var reading = new Background(async ct =>
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                await member.ReadAsync(ct).FirstAsync(ct)
            )
        );
        while (member.Partitions.Count == 0)
            await Task.Yield();
        broker.Proxy.ReleaseHeldResponses();

        Assert.Single((await describing).Members);
    }

    private static async Task<string> CreateTopicAsync(RaftLogClient client)
    {
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 2 }, ct: Ct);
        return topic;
    }

    /// <summary>Joins as a classic consumer and assigns itself the second partition.</summary>
    private static async Task<string> JoinAsync(RaftLogClient client, string group, string topic)
    {
        await client.Admin.ListGroupOffsetsAsync(group, Ct); // waits for the coordinator
        var coordinator = new Coordinator(client.Core, group);
        var subscription = new ConsumerProtocolSubscription { Topics = [topic] };
        var join = new JoinGroupRequest
        {
            GroupId = group,
            SessionTimeoutMs = 30_000,
            RebalanceTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols =
            [
                new JoinGroupRequest.Protocol
                {
                    Name = "range",
                    Metadata = WireFormat.EncodePrefixed(0, subscription, 0),
                },
            ],
        };
        JoinGroupResponse joined;
        do
        {
            using var response = await coordinator.RequestAsync<JoinGroupRequest, JoinGroupResponse>(
                client.Core.Calls,
                join,
                TimeSpan.FromMinutes(1),
                Ct
            );
            joined = response.Body;
            join.MemberId = joined.MemberId;
        } while (joined.ErrorCode != ErrorCode.None);

        var assignment = new ConsumerProtocolAssignment
        {
            AssignedPartitions = [new ConsumerProtocolAssignment.TopicPartition { Topic = topic, Partitions = [1] }],
        };
        var sync = new SyncGroupRequest
        {
            GroupId = group,
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            ProtocolType = "consumer",
            ProtocolName = "range",
            Assignments =
            [
                new SyncGroupRequest.AssignmentRow
                {
                    MemberId = joined.MemberId,
                    Assignment = WireFormat.EncodePrefixed(0, assignment, 0),
                },
            ],
        };
        using var synced = await coordinator.RequestAsync<SyncGroupRequest, SyncGroupResponse>(
            client.Core.Calls,
            sync,
            TimeSpan.FromMinutes(1),
            Ct
        );
        Assert.Equal(ErrorCode.None, synced.Body.ErrorCode);
        return joined.MemberId;
    }
}

public class GroupAdminTestsOnRaftLog(RaftLogBroker broker) : GroupAdminTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class GroupAdminTestsOnKafka(KafkaBroker broker) : GroupAdminTests(broker);
