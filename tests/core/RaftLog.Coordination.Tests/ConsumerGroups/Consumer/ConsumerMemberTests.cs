using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Coordination.Tests.ConsumerGroups.Consumer.ConsumerHarnessExtensions;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Consumer group membership, member ids, and the operations allowed to members.</summary>
public sealed class ConsumerMemberTests
{
    private readonly GroupHarness _bench = new() { Topics = TestTopics.View(("t", 4)) };

    public static TheoryData<string, Action<ConsumerGroupHeartbeatRequest>, ErrorCode> WrongRequests =>
        new()
        {
            { "no group", static request => request.GroupId = "", ErrorCode.InvalidRequest },
            { "no member", static request => request.MemberId = "", ErrorCode.InvalidRequest },
            { "empty instance", static request => request.InstanceId = "", ErrorCode.InvalidRequest },
            { "empty rack", static request => request.RackId = "", ErrorCode.InvalidRequest },
            { "no timeout", static request => request.RebalanceTimeoutMs = -1, ErrorCode.InvalidRequest },
            { "unsaid partitions", static request => request.TopicPartitions = null, ErrorCode.InvalidRequest },
            {
                "partitions",
                static request => request.TopicPartitions = RowsOf(TestTopics.Set("t", 0)),
                ErrorCode.InvalidRequest
            },
            { "no subscription", static request => request.SubscribedTopicNames = null, ErrorCode.InvalidRequest },
            { "unknown epoch", static request => request.MemberEpoch = -3, ErrorCode.InvalidRequest },
            { "away without a name", static request => request.MemberEpoch = -2, ErrorCode.InvalidRequest },
            { "unknown assignor", static request => request.ServerAssignor = "sticky", ErrorCode.UnsupportedAssignor },
            {
                "no expression",
                static request => request.SubscribedTopicRegex = "t[",
                ErrorCode.InvalidRegularExpression
            },
            { "unknown member", static request => request.MemberEpoch = 5, ErrorCode.UnknownMemberId },
            { "unknown leaver", static request => request.MemberEpoch = -1, ErrorCode.UnknownMemberId },
        };

    [Theory]
    [MemberData(nameof(WrongRequests))]
    public void Invalid_input_is_rejected_without_side_effects(
        string what,
        Action<ConsumerGroupHeartbeatRequest> spoil,
        ErrorCode expected
    )
    {
        var request = JoinOf("a");
        spoil(request);

        var response = _bench.Ask(request);

        Assert.Equal((what, expected), (what, response.ErrorCode));
        Assert.NotEmpty(response.ErrorMessage!); // every rejection has a message
        Assert.Empty(_bench.Log);
        Assert.Equal(0, _bench.Machine.GroupsCount);
    }

    [Fact]
    public void Before_version_1_the_coordinator_makes_the_id()
    {
        var response = _bench.Ask(JoinOf(""), version: 0);

        Assert.Equal((ErrorCode.None, 1), (response.ErrorCode, response.MemberEpoch));
        Assert.Equal(2, _bench.JoinConsumer("b").MemberEpoch);
        // The coordinator generated the member id.
        Assert.Equal(ErrorCode.None, _bench.Beat(response.MemberId!, 1, TestTopics.Set("t", 0, 1, 2, 3)).ErrorCode);
    }

    [Fact]
    public void A_member_that_subscribes_to_nothing_is_a_member()
    {
        Assert.Equal(
            (1, 0),
            (_bench.JoinConsumer("a", []).MemberEpoch, _bench.Consumers().Find("a")!.Current.Assigned.Count)
        );
        Assert.Equal("Stable", _bench.Consumers().StateName);
    }

    [Fact]
    public void A_full_group_rejects_new_members()
    {
        var bench = new GroupHarness(
            new CoordinatorSettings { Consumer = new ConsumerGroupSettings { MembersMax = 1 } }
        )
        {
            Topics = TestTopics.View(("t", 4)),
        };
        bench.JoinConsumer("a");

        Assert.Equal(ErrorCode.GroupMaxSizeReached, bench.Ask(JoinOf("b")).ErrorCode);
        Assert.Equal(ErrorCode.None, bench.Ask(JoinOf("a")).ErrorCode);
    }

    [Fact]
    public void A_static_member_keeps_its_partitions_across_a_restart()
    {
        var (_, second) = _bench.TwoShare(instanceOfSecond: "i");
        Assert.Equal(-2, _bench.Beat("b", -2, instanceId: "i").MemberEpoch);
        _bench.Failover();
        var rebalances = _bench.Rebalances.Count;

        var again = _bench.JoinConsumer("b2", instanceId: "i");

        Assert.Equal(2, again.MemberEpoch);
        Assert.Equal(second, again.Assigned());
        Assert.Equal(rebalances, _bench.Rebalances.Count);
        Assert.Equal(ErrorCode.FencedInstanceId, _bench.Beat("b", 2, instanceId: "i").ErrorCode);
        Assert.Equal(ErrorCode.FencedInstanceId, _bench.Beat("b", -1, instanceId: "i").ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("b", 2).ErrorCode);
        Assert.Equal(["a", "b2"], _bench.Consumers().Members.Select(static member => member.Id));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a2")]
    public void A_restarted_static_member_inherits_neither_subscription_nor_assignor(string memberId)
    {
        _bench.Topics = TestTopics.View(("t", 1), ("u", 1));
        _bench.JoinConsumer("a", pattern: "u.*", instanceId: "i", assignor: "range");
        _bench.Beat("a", -2, instanceId: "i");

        var again = _bench.JoinConsumer(memberId, ["t"], instanceId: "i");

        Assert.Equal(TestTopics.Set("t", 0), again.Assigned());
        Assert.Equal("uniform", _bench.DescribeConsumers().AssignorName);
    }

    [Fact]
    public void A_group_instance_id_that_is_in_use_is_rejected()
    {
        _bench.TwoShare(instanceOfSecond: "i");

        Assert.Equal(ErrorCode.UnreleasedInstanceId, _bench.Ask(JoinOf("c", instanceId: "i")).ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("b", 2, instanceId: "j").ErrorCode);
    }

    [Fact]
    public void A_static_member_that_stays_away_is_dropped()
    {
        var (first, second) = _bench.TwoShare(instanceOfSecond: "i");
        _bench.Beat("b", -2, instanceId: "i");
        _bench.Advance(44_000);
        _bench.Beat("a", 2);
        _bench.Advance(2000);

        Assert.Equal(first.Union(second), _bench.Beat("a", 2, first).Assigned());
    }

    [Theory]
    [InlineData("b", null)]
    [InlineData("b", "i")]
    [InlineData("", "i")]
    public void An_administrator_removes_a_member_with_LeaveGroup(string memberId, string? instanceId)
    {
        var (first, second) = _bench.TwoShare(instanceOfSecond: instanceId);

        Assert.Equal(ErrorCode.None, _bench.Leave((memberId, instanceId)).Members[0].ErrorCode);

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(7, "b", 2, version: 9));
        Assert.Equal(first.Union(second), _bench.Beat("a", 2, first).Assigned());
    }

    [Fact]
    public void LeaveGroup_with_the_instance_id_of_another_member_is_fenced()
    {
        _bench.TwoShare(instanceOfSecond: "i");

        Assert.Equal(ErrorCode.FencedInstanceId, _bench.Leave(("former", "i")).Members[0].ErrorCode);
        Assert.Equal(2, _bench.Consumers().MembersCount);
    }

    [Fact]
    public void A_static_member_that_leaves_permanently_is_gone()
    {
        _bench.TwoShare(instanceOfSecond: "i");

        Assert.Equal(-1, _bench.Beat("b", -1, instanceId: "i").MemberEpoch);

        Assert.Equal(3, _bench.JoinConsumer("c", instanceId: "i").MemberEpoch - 1);
    }

    [Theory]
    [InlineData("a", 2, 9, ErrorCode.None)]
    [InlineData("b", 1, 9, ErrorCode.StaleMemberEpoch)]
    [InlineData("a", 3, 9, ErrorCode.StaleMemberEpoch)]
    [InlineData("a", 2, 8, ErrorCode.UnsupportedVersion)]
    [InlineData("x", 2, 9, ErrorCode.UnknownMemberId)]
    [InlineData("", -1, 9, ErrorCode.UnknownMemberId)]
    public void Offsets_are_committed_by_members_at_their_epoch(
        string memberId,
        int epoch,
        short version,
        ErrorCode expected
    )
    {
        _bench.TwoShare();

        Assert.Equal(expected, _bench.Commit(7, memberId, epoch, version: version));
    }

    /// <summary>
    /// KIP-1251: a member commits with its old epoch until it gets the heartbeat response that bumps it.
    /// </summary>
    [Fact]
    public void A_commit_with_the_previous_epoch_is_accepted_for_retained_partitions()
    {
        var (kept, others) = _bench.TwoShare();
        _bench.Failover();

        Assert.All(kept.Partitions.ToArray(), p =>
            Assert.Equal(ErrorCode.None, _bench.Commit(7, "a", 1, version: 9, partition: p.Partition))
        );
        Assert.All(others.Partitions.ToArray(), p =>
            Assert.Equal(ErrorCode.StaleMemberEpoch, _bench.Commit(8, "a", 1, version: 9, partition: p.Partition))
        );

        // A partition that returns to the member accepts commits only from its new assignment epoch onwards.
        _bench.Beat("b", -1);
        Assert.Equal(3, _bench.Beat("a", 2, kept).MemberEpoch);
        Assert.All(kept.Partitions.ToArray(), p =>
            Assert.Equal(ErrorCode.None, _bench.Commit(9, "a", 2, version: 9, partition: p.Partition))
        );
        Assert.All(others.Partitions.ToArray(), p =>
            Assert.Equal(ErrorCode.StaleMemberEpoch, _bench.Commit(9, "a", 2, version: 9, partition: p.Partition))
        );
        Assert.All(others.Partitions.ToArray(), p =>
            Assert.Equal(ErrorCode.None, _bench.Commit(9, "a", 3, version: 9, partition: p.Partition))
        );
    }

    [Theory]
    [InlineData("a", 2, ErrorCode.None)]
    [InlineData("a", 1, ErrorCode.StaleMemberEpoch)]
    [InlineData("x", 2, ErrorCode.UnknownMemberId)]
    [InlineData(null, -1, ErrorCode.None)]
    public void Offsets_are_fetched_by_members_at_their_epoch_and_by_non_members(
        string? memberId,
        int epoch,
        ErrorCode expected
    )
    {
        _bench.TwoShare();
        var request = new OffsetFetchRequest.Group
        {
            GroupId = GroupHarness.Group,
            MemberId = memberId,
            MemberEpoch = epoch,
            Topics = null,
        };

        var response = _bench
            .Ask(caller => _bench.Machine.DecideOffsetFetch(caller, request, false))
            .Is<OffsetFetchResponse.Group>();

        Assert.Equal(expected, response.ErrorCode);
    }

    [Fact]
    public void An_administrator_commits_while_there_are_no_members_and_deletes_the_group()
    {
        _bench.TwoShare();
        Assert.Equal(ErrorCode.None, _bench.Commit(7, "a", 2, version: 9));
        Assert.Equal(ErrorCode.GroupSubscribedToTopic, _bench.DeleteOffset("t").Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.NonEmptyGroup, _bench.Delete());
        _bench.Beat("a", -1);
        _bench.Beat("b", -1);

        Assert.Equal(ErrorCode.None, _bench.Commit(9));
        Assert.Equal(9, _bench.FetchOne().CommittedOffset);
        Assert.Equal(ErrorCode.None, _bench.Delete());

        Assert.Equal(0, _bench.Machine.GroupsCount);
        Assert.Empty(GroupHarness.StoredBytes(_bench.Load()));
    }

    [Fact]
    public void Offsets_of_unsubscribed_topics_expire_and_an_empty_group_is_deleted_with_them()
    {
        var bench = new GroupHarness(
            new CoordinatorSettings { OffsetsRetentionMs = 60_000, RetentionCheckMs = 10_000 }
        );
        bench.TwoShare();
        bench.Commit(7, "a", 2, version: 9);
        bench.Commit(8, "a", 2, version: 9, topic: "other");
        for (var i = 0; i < 4; i++)
        {
            bench.Advance(20_000);
            bench.Beat("a", 2);
            bench.Beat("b", 2);
        }

        Assert.Equal((7, -1), (bench.FetchOne().CommittedOffset, bench.FetchOne("other").CommittedOffset));
        bench.Beat("a", -1);
        bench.Beat("b", -1);
        bench.Advance(50_000);
        Assert.Equal(7, bench.FetchOne().CommittedOffset); // committed long ago, and read until a moment ago
        bench.Advance(20_000);
        Assert.Equal(0, bench.Machine.GroupsCount);
    }

    [Fact]
    public void Failovers_neither_extend_nor_shorten_the_offset_retention_of_an_empty_group()
    {
        var bench = new GroupHarness(
            new CoordinatorSettings { OffsetsRetentionMs = 60_000, RetentionCheckMs = 10_000 }
        );
        bench.TwoShare();
        bench.Commit(7, "a", 2, version: 9);
        bench.Advance(30_000);
        bench.Beat("a", -1);
        bench.Beat("b", -1);

        bench.Advance(25_000);
        bench.Failover();
        bench.Advance(25_000);
        Assert.Equal(7, bench.FetchOne().CommittedOffset);
        bench.Failover();
        bench.Advance(25_000);
        Assert.Equal(0, bench.Machine.GroupsCount);
    }

    [Fact]
    public void A_group_is_described_with_current_and_target_assignments()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        var kept = _bench.Beat("a", 1, all).Assigned()!;

        var described = _bench.DescribeConsumers();

        Assert.Equal(
            ("Reconciling", 2, 2, "uniform"),
            (described.GroupState, described.GroupEpoch, described.AssignmentEpoch, described.AssignorName)
        );
        var member = described.Members[0];
        Assert.Equal(
            ("a", 1, (sbyte)1, "client", "/10.0.0.7"),
            (member.MemberId, member.MemberEpoch, member.MemberType, member.ClientId, member.ClientHost)
        );
        Assert.Equal(kept.ByTopic().Single().Partitions, Assert.Single(member.Assignment.TopicPartitions).Partitions);
        Assert.Equal("t", Assert.Single(member.TargetAssignment.TopicPartitions).TopicName);
        Assert.Empty(described.Members[1].Assignment.TopicPartitions);
        var listed = Assert.Single(
            _bench.Ask(caller => _bench.Machine.DecideList(caller)).Is<List<ListGroupsResponse.ListedGroup>>()
        );
        Assert.Equal(
            ("Reconciling", "consumer", "consumer"),
            (listed.GroupState, listed.GroupType, listed.ProtocolType)
        );
        Assert.Equal((ErrorCode.GroupIdNotFound, "Dead"), (_bench.Describe().ErrorCode, _bench.Describe().GroupState));
    }

    [Fact]
    public void Groups_of_other_kinds_are_not_described_as_consumer_groups()
    {
        Assert.Equal((ErrorCode.GroupIdNotFound, "Group g not found."), Shown(_bench.DescribeConsumers()));
        _bench.StableGroup();
        Assert.Equal(
            (ErrorCode.GroupIdNotFound, "Group g is not a consumer group."),
            Shown(_bench.DescribeConsumers())
        );

        static (ErrorCode, string?) Shown(ConsumerGroupDescribeResponse.DescribedGroup row) =>
            (row.ErrorCode, row.ErrorMessage);
    }
}
