using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Coordination.Tests.ConsumerGroups.Consumer.ConsumerHarnessExtensions;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Online migration of groups with both classic and consumer protocol members.</summary>
public sealed class MigrationTests
{
    private readonly GroupHarness _bench = new() { Topics = TestTopics.View(("t", 4)) };

    [Fact]
    public void A_classic_group_is_upgraded_when_a_consumer_protocol_member_joins()
    {
        var members = ClassicGroup(_bench);
        var generation = _bench.Live.Generation;

        var joined = _bench.JoinConsumer("new");

        Assert.Equal((generation + 1, 0), (joined.MemberEpoch, joined.Assigned()!.Count));
        var described = _bench.DescribeConsumers();
        Assert.Equal(
            [.. members.Append("new").Order(StringComparer.Ordinal)],
            described.Members.Select(static member => member.MemberId)
        );
        Assert.Equal(2, described.Members.Count(static member => member.MemberType == 0));
        _bench.Failover();

        // The classic members keep consuming and are asked to rejoin.
        Assert.Equal(ErrorCode.None, _bench.Commit(7, members[0], generation));
        Assert.All(members, member =>
            Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(member, generation))
        );
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat(members[0], generation).ErrorCode);
    }

    [Fact]
    public void Classic_members_reconcile_by_joining_and_syncing()
    {
        var members = ClassicGroup(_bench);
        _bench.JoinConsumer("new");

        foreach (var member in members)
        {
            // Eager members hold nothing when they join.
            var join = _bench.Join(member).Join;
            Assert.Equal(
                (ErrorCode.None, "consumer", "range", ""),
                (join.ErrorCode, join.ProtocolType, join.ProtocolName, join.Leader)
            );
            Assert.Empty(join.Members);
            Assert.Equal(ErrorCode.None, Sync(member, join.GenerationId).ErrorCode);
            Assert.Equal(ErrorCode.None, _bench.Heartbeat(member, join.GenerationId));
        }

        var epoch = _bench.Consumers().Epoch;
        var gained = _bench.Beat("new", epoch).Assigned()!;
        Assert.Equal("Stable", _bench.Consumers().StateName);
        var all = members.Select(member => _bench.Consumers().Find(member)!.Current.Assigned).Append(gained).ToList();
        Assert.Equal(4, all.Sum(static set => set.Count));
        Assert.Equal(TestTopics.Set("t", 0, 1, 2, 3), all.Aggregate(static (a, b) => a.Union(b)));
        var sync = EmbeddedConsumerProtocol.ReadAssignment(Sync(members[0], epoch).Assignment)!;
        Assert.Equal("t", Assert.Single(sync.AssignedPartitions).Topic);
    }

    [Fact]
    public void A_cooperative_member_keeps_consuming_and_revokes_partitions_before_they_move()
    {
        var members = ClassicGroup(_bench);
        _bench.JoinConsumer("new");
        var had = _bench.Consumers().Find(members[0])!.Current.Assigned;

        // The member joins with its owned partitions, gets a reduced assignment from SyncGroup, and rejoins with it.
        var first = JoinHolding(members[0], had);
        var left = EmbeddedConsumerProtocol.ReadAssignment(Sync(members[0], first.GenerationId).Assignment)!;
        var kept = TestTopics.Set("t", [.. left.AssignedPartitions.SelectMany(static row => row.Partitions)]);
        var isShrinking = kept.Count < had.Count;
        if (isShrinking)
        {
            Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(members[0], first.GenerationId));
            var second = JoinHolding(members[0], kept);
            Assert.Equal(_bench.Consumers().Epoch, second.GenerationId);
            Sync(members[0], second.GenerationId);
        }

        _bench.Beat("new", _bench.Consumers().Epoch);
        Assert.True(_bench.Consumers().Find("new")!.Current.Assigned.Intersect(kept).IsEmpty);
    }

    [Fact]
    public void An_upgrade_after_an_interrupted_rebalance_assigns_no_partition_that_a_cooperative_member_owns()
    {
        var members = ClassicGroup(_bench);
        _bench.Join(JoinRequestHolding(members[0], 0, 1));
        _bench.Join(JoinRequestHolding(members[1], 2, 3));
        Assert.Equal(ClassicGroupState.CompletingRebalance, _bench.State);
        _bench.JoinTwice();

        var joined = _bench.JoinConsumer("new");

        Assert.Equal(PartitionSet.Empty, joined.Assigned());
        Assert.Equal(
            [TestTopics.Set("t", 0, 1), TestTopics.Set("t", 2, 3)],
            members.Select(member => _bench.Consumers().Find(member)!.Current.Assigned)
        );
    }

    [Fact]
    public void An_upgrade_leaves_a_partition_with_its_assignee_when_another_member_reports_it_as_owned()
    {
        var members = ClassicGroup(_bench);
        _bench.Join(JoinRequestHolding(members[0], 0, 1, 2));

        _bench.JoinConsumer("new");

        Assert.Equal(
            [TestTopics.Set("t", 0, 1), TestTopics.Set("t", 2, 3)],
            members.Select(member => _bench.Consumers().Find(member)!.Current.Assigned)
        );
    }

    [Fact]
    public void An_upgrade_ignores_a_negative_partition_in_a_classic_assignment()
    {
        var (member, join) = _bench.JoinTwice();
        _bench.Advance(3000);
        var request = new SyncGroupRequest
        {
            GroupId = GroupHarness.Group,
            MemberId = member,
            GenerationId = join.Join.GenerationId,
            Assignments = [new() { MemberId = member, Assignment = Assignment(-1, 0) }],
        };
        _bench.Ask(caller => _bench.Machine.DecideSync(caller, request, _bench.Now), 3);

        _bench.JoinConsumer("new");

        Assert.Equal(TestTopics.Set("t", 0), _bench.Consumers().Find(member)!.Current.Assigned);
    }

    [Fact]
    public void A_group_is_downgraded_when_its_last_consumer_protocol_member_leaves()
    {
        var members = ClassicGroup(_bench);
        _bench.JoinConsumer("new");
        var generations = members.ToDictionary(
            static member => member,
            member => _bench.Join(member).Join.GenerationId
        );
        foreach (var member in members)
            Sync(member, generations[member]);
        _bench.Commit(7, members[0], generations[members[0]]);

        Assert.Equal(-1, _bench.Beat("new", -1).MemberEpoch);

        Assert.Equal(ClassicGroupState.PreparingRebalance, _bench.State);
        Assert.Equal(
            [.. members.Order(StringComparer.Ordinal)],
            _bench.Live.Members.Select(static member => member.Id)
        );
        Assert.Contains(GroupRebalanceReason.Downgraded, _bench.Rebalances);
        var joins = members.Select(member => _bench.Join(member)).ToList();
        Assert.All(joins, static join => Assert.Equal(ErrorCode.None, join.Join.ErrorCode));
        Assert.Equal(7, _bench.FetchOne().CommittedOffset);
        _bench.Failover();
        Assert.Equal(2, _bench.Live.MembersCount);
    }

    [Fact]
    public void A_new_coordinator_restarts_the_rebalance_of_a_downgrade()
    {
        var members = ClassicGroup(_bench);
        var epoch = _bench.JoinConsumer("new").MemberEpoch;
        foreach (var member in members)
            Sync(member, _bench.Join(member).Join.GenerationId);
        _bench.Beat("new", -1);

        _bench.Failover();

        Assert.All(members, member => Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(member, epoch)));
        var joins = members.Select(member => _bench.Join(member)).ToList();
        Assert.All(joins, join => Assert.Contains(join.Join.Leader, members));
    }

    [Fact]
    public void A_group_is_downgraded_when_its_last_consumer_protocol_member_misses_heartbeats()
    {
        var members = ClassicGroup(_bench);
        _bench.JoinConsumer("new");
        var epoch = _bench.Consumers().Epoch;
        foreach (var member in members)
            Sync(member, _bench.Join(member).Join.GenerationId);
        for (var i = 0; i < 6; i++)
        {
            _bench.Advance(8000);
            if (_bench.Machine.Find(GroupHarness.Group) is not ConsumerGroup)
                break;
            foreach (var member in members)
                _bench.Heartbeat(member, epoch);
        }

        Assert.Equal(2, _bench.Live.MembersCount);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("new", epoch).ErrorCode);
    }

    [Fact]
    public void Classic_members_come_and_go_in_a_consumer_group()
    {
        _bench.JoinConsumer("new");
        var (member, join) = _bench.JoinTwice();
        Assert.Equal((ErrorCode.None, 2), (join.Join.ErrorCode, join.Join.GenerationId));
        Assert.Equal(ErrorCode.IllegalGeneration, Sync(member, 1).ErrorCode);
        Assert.Equal(ErrorCode.None, Sync(member, 2).ErrorCode);
        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Commit(1, member, 1, version: 8));
        Assert.Equal(ErrorCode.None, _bench.Commit(1, member, 2, version: 8));

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Leave(("unknown", null)).Members[0].ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.Leave((member, null)).Members[0].ErrorCode);

        Assert.Equal("new", Assert.Single(_bench.Consumers().Members).Id);
    }

    [Fact]
    public void A_classic_member_that_does_not_fetch_its_assignment_or_rejoin_is_dropped()
    {
        _bench.JoinConsumer("new");
        var (member, _) = _bench.JoinTwice(rebalanceMs: 20_000);
        for (var i = 0; i < 3; i++)
        {
            _bench.Advance(8000);
            _bench.Heartbeat(member, 2);
            _bench.Beat("new", _bench.Consumers().Find("new")!.Current.Epoch);
        }

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Heartbeat(member, 2));
        Assert.Contains(GroupRebalanceReason.SyncTimedOut, _bench.Rebalances);
    }

    [Fact]
    public void A_classic_member_that_a_consumer_group_has_removed_cannot_rejoin_with_its_id()
    {
        var members = ClassicGroup(_bench);
        _bench.JoinConsumer("new");
        _bench.Leave((members[0], null));

        var join = _bench.Join(JoinRequestHolding(members[0], 0, 1)).Join;

        Assert.Equal(ErrorCode.UnknownMemberId, join.ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.JoinTwice().Join.Join.ErrorCode);
    }

    [Fact]
    public void A_classic_static_member_replaces_its_previous_instance_of_either_protocol()
    {
        var all = _bench.JoinConsumer("new").Assigned()!;
        _bench.JoinConsumer("static", instanceId: "i");
        _bench.Beat("static", -2, instanceId: "i");

        var join = _bench.Join(instanceId: "i").Join;

        Assert.Equal(ErrorCode.None, join.ErrorCode);
        Assert.Equal(join.MemberId, _bench.Consumers().FindStatic("i")!.Id);
        Assert.True(_bench.Consumers().FindStatic("i")!.IsClassic);
        Assert.Equal(ErrorCode.None, _bench.Beat("new", 1, all).ErrorCode);
    }

    [Fact]
    public void A_group_is_downgraded_when_a_classic_member_replaces_its_last_consumer_protocol_member()
    {
        _bench.JoinConsumer("static", instanceId: "i");
        _bench.Beat("static", -2, instanceId: "i");

        var join = _bench.Join(instanceId: "i");
        _bench.Advance(1);

        Assert.Equal(ErrorCode.None, join.Join.ErrorCode);
        Assert.Equal(ClassicGroupState.CompletingRebalance, _bench.State);
    }

    [Fact]
    public void Protocols_that_classic_members_do_not_share_are_refused()
    {
        _bench.JoinConsumer("new");
        _bench.JoinTwice(protocols: ["range"]);

        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Join(protocols: ["roundrobin"]).Join.ErrorCode);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Join(type: "connect").Join.ErrorCode);
    }

    [Fact]
    public void An_empty_group_adopts_the_protocol_of_its_next_member()
    {
        _bench.JoinConsumer("new");
        _bench.Commit(7, "new", 1, version: 9);
        _bench.Beat("new", -1);

        var members = ClassicGroup(_bench);
        Assert.Equal(7, _bench.FetchOne().CommittedOffset);
        _bench.Failover();
        Assert.Equal(2, _bench.Live.MembersCount);
        _bench.Leave([.. members.Select(static member => (member, (string?)null))]);

        Assert.Equal(1, _bench.JoinConsumer("newer").MemberEpoch);
        Assert.Equal(7, _bench.FetchOne().CommittedOffset);
        _bench.Failover();
        Assert.Equal("newer", Assert.Single(_bench.Consumers().Members).Id);
    }

    [Fact]
    public void An_offsets_only_group_accepts_consumer_protocol_members()
    {
        _bench.Commit(7);

        _bench.JoinConsumer("new");

        Assert.Equal(7, _bench.FetchOne().CommittedOffset);
        _bench.Failover();
        Assert.Single(_bench.Consumers().Members);
    }

    [Fact]
    public void A_static_member_restarted_with_the_consumer_protocol_replaces_its_previous_instance()
    {
        foreach (var instance in (string[])["i", "k"])
            _bench.Join(instanceId: instance);

        Assert.Equal(ErrorCode.None, _bench.JoinConsumer("new", instanceId: "i").ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.JoinConsumer("newer", instanceId: "k").ErrorCode);

        Assert.Equal(["new", "newer"], _bench.Consumers().Members.Select(static member => member.Id));
        Assert.Equal(ErrorCode.UnreleasedInstanceId, _bench.Ask(JoinOf("another", instanceId: "k")).ErrorCode);
    }

    [Fact]
    public void A_pending_classic_member_does_not_block_a_new_consumer_group()
    {
        var first = _bench.Join().Join;
        Assert.Equal(ErrorCode.MemberIdRequired, first.ErrorCode);

        Assert.Equal(1, _bench.JoinConsumer("new").MemberEpoch);

        Assert.Equal(ErrorCode.None, _bench.Join(first.MemberId).Join.ErrorCode);
        Assert.Equal(2, _bench.Consumers().MembersCount);
    }

    [Fact]
    public void An_empty_group_keeps_its_type_when_a_classic_member_is_rejected()
    {
        _bench.JoinConsumer("new");
        _bench.Commit(7, "new", 1, version: 9);
        _bench.Beat("new", -1);

        Assert.Equal(ErrorCode.InvalidSessionTimeout, _bench.Join(sessionMs: 1).Join.ErrorCode);

        Assert.Equal(0, _bench.Consumers().MembersCount);
        _bench.Failover();
        Assert.Equal(7, _bench.FetchOne().CommittedOffset);
        Assert.Equal(0, _bench.Consumers().MembersCount);
    }

    [Fact]
    public void The_migration_policy_controls_upgrades_and_downgrades()
    {
        var settings = new CoordinatorSettings
        {
            Consumer = new ConsumerGroupSettings { IsUpgradeEnabled = false, IsDowngradeEnabled = false },
        };
        var bench = new GroupHarness(settings) { Topics = TestTopics.View(("t", 4)) };
        ClassicGroup(bench);

        Assert.Equal(ErrorCode.GroupIdNotFound, bench.Ask(JoinOf("new")).ErrorCode);

        bench = new GroupHarness(settings) { Topics = TestTopics.View(("t", 4)) };
        bench.JoinConsumer("new");
        var (member, join) = bench.JoinTwice();
        Assert.Equal(ErrorCode.None, join.Join.ErrorCode);
        bench.Beat("new", -1);
        Assert.Equal(member, Assert.Single(bench.Consumers().Members).Id);
    }

    [Fact]
    public void Non_consumer_groups_and_groups_with_custom_assignors_are_not_converted()
    {
        var first = _bench.JoinTwice();
        _bench.Advance(10_000);
        _bench.Sync(first.MemberId, first.Join.Join.GenerationId, assignments: [(first.MemberId, "not an assignment")]);

        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Ask(JoinOf("new")).ErrorCode);
        Assert.Equal(ClassicGroupState.Stable, _bench.State);

        var connect = new GroupHarness();
        connect.Join(type: "connect", version: 3);
        Assert.Equal(ErrorCode.GroupIdNotFound, connect.Ask(JoinOf("new")).ErrorCode);
    }

    [Theory]
    [InlineData("cooperative-sticky", ErrorCode.None)]
    [InlineData("our-own", ErrorCode.GroupIdNotFound)]
    public void User_data_of_standard_assignors_does_not_block_conversion(string assignor, ErrorCode expected)
    {
        var (member, join) = _bench.JoinTwice(protocols: [assignor]);
        _bench.Advance(10_000);
        var request = new SyncGroupRequest
        {
            GroupId = GroupHarness.Group,
            MemberId = member,
            GenerationId = join.Join.GenerationId,
            ProtocolType = "consumer",
            ProtocolName = assignor,
            Assignments = [new() { MemberId = member, Assignment = Assignment(new byte[] { 1, 2, 3 }, 0, 1, 2, 3) }],
        };
        Assert.Equal(
            ErrorCode.None,
            _bench.Ask(caller => _bench.Machine.DecideSync(caller, request, _bench.Now), 5).Sync.ErrorCode
        );

        Assert.Equal(expected, _bench.Ask(JoinOf("new")).ErrorCode);
    }

    [Fact]
    public void Waiting_members_of_a_classic_group_are_asked_to_rejoin()
    {
        var waiting = _bench.JoinTwice();

        _bench.JoinConsumer("new");

        Assert.Equal(ErrorCode.RebalanceInProgress, waiting.Join.Join.ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.Join(waiting.MemberId).Join.ErrorCode);
    }

    /// <summary>A stable classic group of two, each with two partitions of <c>t</c>.</summary>
    private static string[] ClassicGroup(GroupHarness bench)
    {
        (string MemberId, RecordedRequest Join)[] joins = [bench.JoinTwice(), bench.JoinTwice()];
        bench.Advance(bench.Settings.InitialRebalanceDelayMs * 3L);
        var generation = joins[0].Join.Join.GenerationId;
        var request = new SyncGroupRequest
        {
            GroupId = GroupHarness.Group,
            MemberId = joins[0].MemberId,
            GenerationId = generation,
            ProtocolType = "consumer",
            ProtocolName = "range",
            Assignments =
            [
                .. joins.Select(
                    static (join, i) =>
                        new SyncGroupRequest.AssignmentRow
                        {
                            MemberId = join.MemberId,
                            Assignment = Assignment(2 * i, (2 * i) + 1),
                        }
                ),
            ],
        };
        bench.Ask(caller => bench.Machine.DecideSync(caller, request, bench.Now), 5);
        Assert.Equal(ErrorCode.None, bench.Sync(joins[1].MemberId, generation).Sync.ErrorCode);
        return [.. joins.Select(static join => join.MemberId)];
    }

    private static byte[] Assignment(params int[] partitions) => Assignment((ReadOnlyMemory<byte>?)null, partitions);

    private static byte[] Assignment(ReadOnlyMemory<byte>? userData, params int[] partitions) =>
        EmbeddedConsumerProtocol.WriteAssignment(
            new ConsumerProtocolAssignment
            {
                AssignedPartitions = [new() { Topic = "t", Partitions = [.. partitions] }],
                UserData = userData,
            },
            new byte[] { 0, 1 }
        );

    private SyncGroupResponse Sync(string memberId, int generation)
    {
        var request = new SyncGroupRequest
        {
            GroupId = GroupHarness.Group,
            MemberId = memberId,
            GenerationId = generation,
            ProtocolType = "consumer",
            ProtocolName = "range",
        };
        return _bench.Ask(caller => _bench.Machine.DecideSync(caller, request, _bench.Now), 5).Sync;
    }

    private static JoinGroupRequest JoinRequestHolding(string memberId, params int[] held)
    {
        var request = GroupHarness.JoinRequest(memberId);
        request.Protocols[0].Metadata = GroupHarness.Subscription(1, ["t"], held);
        return request;
    }

    private JoinGroupResponse JoinHolding(string memberId, PartitionSet held)
    {
        var request = JoinRequestHolding(memberId, [.. held.ByTopic().SelectMany(static row => row.Partitions)]);
        var join = _bench.Join(request).Join;
        Assert.Equal(ErrorCode.None, join.ErrorCode);
        return join;
    }
}
