using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>JoinGroup and generation changes.</summary>
public sealed class JoinTests
{
    [Fact]
    public void First_join_of_version_4_and_above_gets_an_id_and_has_to_come_back_with_it()
    {
        var bench = new GroupHarness();

        var first = bench.Join(version: 4);

        Assert.Equal(ErrorCode.MemberIdRequired, first.Join.ErrorCode);
        Assert.StartsWith("client-", first.Join.MemberId, StringComparison.Ordinal);
        Assert.Equal(-1, first.Join.GenerationId);
        Assert.Equal(ClassicGroupState.Empty, bench.State);
        Assert.Single(bench.Live.PendingMembers);

        var second = bench.Join(first.Join.MemberId);
        bench.Advance(3000);

        Assert.Equal(
            (ErrorCode.None, 1, "range", "consumer"),
            (second.Join.ErrorCode, second.Join.GenerationId, second.Join.ProtocolName, second.Join.ProtocolType)
        );
        Assert.Equal(first.Join.MemberId, second.Join.Leader);
        Assert.Equal(first.Join.MemberId, Assert.Single(second.Join.Members).MemberId);
    }

    [Fact]
    public void Without_an_initial_delay_the_first_member_has_its_generation_in_the_response_to_its_join()
    {
        var bench = new GroupHarness(new CoordinatorSettings { InitialRebalanceDelayMs = 0 });
        var memberId = bench.Join().Join.MemberId;

        var decision = bench.Machine.DecideJoin(
            new GroupCaller(new RecordedRequest(), 9, "client", "/10.0.0.7"),
            GroupHarness.JoinRequest(memberId),
            bench.Now
        );

        Assert.Equal(1, Assert.IsType<JoinGroupResponse>(Assert.Single(decision.Responses).Response).GenerationId);
    }

    [Fact]
    public void Join_below_version_4_takes_part_at_once()
    {
        var bench = new GroupHarness();

        var join = bench.Join(version: 3);
        bench.Advance(3000);

        Assert.Equal(ErrorCode.None, join.Join.ErrorCode);
        Assert.Equal(join.Join.MemberId, join.Join.Leader);
    }

    [Fact]
    public void A_new_group_exists_after_the_first_join_request_and_is_empty_after_a_failover()
    {
        var bench = new GroupHarness();

        bench.Join();
        bench.Failover();

        Assert.Equal("Empty", bench.Describe().GroupState);
    }

    [Fact]
    public void First_rebalance_is_extended_while_members_join_but_not_beyond_the_rebalance_timeout()
    {
        var bench = new GroupHarness();
        var (_, first) = bench.JoinTwice(rebalanceMs: 8000);

        bench.Advance(2900);
        bench.JoinTwice(rebalanceMs: 8000);
        bench.Advance(3000);
        bench.JoinTwice(rebalanceMs: 8000);
        bench.Advance(2000);
        Assert.False(first.IsAnswered);
        bench.Advance(100);

        Assert.Equal(3, first.Join.Members.Count);
        Assert.Equal(8000, bench.UptimeMs);
    }

    [Fact]
    public void First_rebalance_ends_after_one_delay_when_nobody_else_comes()
    {
        var bench = new GroupHarness();
        var (_, join) = bench.JoinTwice();

        bench.Advance(2999);
        Assert.False(join.IsAnswered);
        bench.Advance(1);

        Assert.True(join.IsAnswered);
    }

    [Fact]
    public void Without_a_delay_the_first_member_gets_a_response_at_once()
    {
        var bench = new GroupHarness(new CoordinatorSettings { InitialRebalanceDelayMs = 0 });

        var (_, join) = bench.JoinTwice();

        Assert.Equal(1, join.Join.GenerationId);
    }

    [Theory]
    [InlineData(5999)]
    [InlineData(1_800_001)]
    public void Session_timeouts_out_of_bounds_are_refused(int sessionMs)
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.InvalidSessionTimeout, bench.Join(sessionMs: sessionMs).Join.ErrorCode);
        Assert.Null(bench.Machine.Find(GroupHarness.Group));
    }

    [Fact]
    public void Empty_group_ids_are_refused()
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.InvalidGroupId, bench.Join(group: "").Join.ErrorCode);
    }

    [Fact]
    public void Member_ids_that_were_never_issued_are_unknown()
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.UnknownMemberId, bench.Join("unknown").Join.ErrorCode);
        bench.StableGroup();
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Join("unknown").Join.ErrorCode);
    }

    [Fact]
    public void Protocols_without_one_in_common_or_of_another_type_are_inconsistent()
    {
        var bench = new GroupHarness();
        bench.StableGroup();

        Assert.Equal(ErrorCode.InconsistentGroupProtocol, bench.Join(protocols: ["sticky"]).Join.ErrorCode);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, bench.Join(type: "connect").Join.ErrorCode);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, bench.Join(protocols: []).Join.ErrorCode);
        Assert.Equal(ClassicGroupState.Stable, bench.State);
    }

    [Fact]
    public void An_empty_group_accepts_any_non_empty_protocol_type()
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.InconsistentGroupProtocol, bench.Join(type: "").Join.ErrorCode);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, bench.Join(protocols: []).Join.ErrorCode);
        Assert.Equal(ErrorCode.MemberIdRequired, bench.Join(type: "connect").Join.ErrorCode);
    }

    [Fact]
    public void The_protocol_most_members_prefer_among_the_common_ones_is_chosen()
    {
        var bench = new GroupHarness();

        var (_, first) = bench.JoinTwice(protocols: ["a", "b", "c"]);
        bench.JoinTwice(protocols: ["c", "b"]);
        bench.JoinTwice(protocols: ["b", "c"]);
        bench.Advance(9000);

        Assert.Equal("b", first.Join.ProtocolName);
    }

    [Fact]
    public void Only_the_leader_receives_the_members_and_their_metadata()
    {
        var bench = new GroupHarness();
        var (leader, first) = bench.JoinTwice(topic: "one");
        var (follower, second) = bench.JoinTwice(topic: "two");

        bench.Advance(9000);

        Assert.Empty(second.Join.Members);
        Assert.Equal(leader, second.Join.Leader);
        Assert.Equal([leader, follower], first.Join.Members.Select(static member => member.MemberId));
        Assert.Equal(GroupHarness.Subscription("two"), first.Join.Members[1].Metadata.ToArray());
    }

    [Fact]
    public void A_pending_id_that_never_comes_back_holds_a_rebalance_up_for_its_session_timeout_only()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(1);
        bench.Join(sessionMs: 7000);
        var rejoin = bench.Join(members[0]);

        bench.Advance(6999);
        Assert.False(rejoin.IsAnswered);
        bench.Advance(1);

        Assert.Equal(2, rejoin.Join.GenerationId);
    }

    [Fact]
    public void Members_that_do_not_rejoin_within_the_rebalance_timeout_are_dropped()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        var (joined, join) = bench.JoinTwice(rebalanceMs: 5000, sessionMs: 120_000);
        bench.Advance(1);
        Assert.Equal(ErrorCode.RebalanceInProgress, bench.Heartbeat(members[0], 1));

        KeepAlive(bench, members, 60_000);

        Assert.Equal(2, join.Join.GenerationId);
        Assert.Equal(joined, join.Join.Leader);
        Assert.Equal(joined, Assert.Single(join.Join.Members).MemberId);
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat(members[0], 1));
    }

    [Fact]
    public void A_rejoining_leader_starts_a_rebalance_and_stays_leader()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);

        var leader = bench.Join(members[0]);
        Assert.Equal(ClassicGroupState.PreparingRebalance, bench.State);
        var follower = bench.Join(members[1]);

        Assert.Equal(2, leader.Join.GenerationId);
        Assert.Equal(members[0], follower.Join.Leader);
        Assert.Equal(GroupRebalanceReason.LeaderRejoined, bench.Rebalances[^1]);
    }

    [Fact]
    public void A_follower_that_rejoins_unchanged_receives_the_present_generation()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);

        var again = bench.Join(members[1]);

        Assert.Equal(
            (ErrorCode.None, 1, members[0]),
            (again.Join.ErrorCode, again.Join.GenerationId, again.Join.Leader)
        );
        Assert.Empty(again.Join.Members);
        Assert.Equal(ClassicGroupState.Stable, bench.State);
    }

    [Fact]
    public void A_follower_that_changed_its_subscription_starts_a_rebalance()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);

        var again = bench.Join(members[1], topic: "other");

        Assert.False(again.IsAnswered);
        Assert.Equal(GroupRebalanceReason.SubscriptionChanged, bench.Rebalances[^1]);
    }

    [Fact]
    public void A_lost_response_is_repeated_without_a_new_generation()
    {
        var bench = new GroupHarness();
        var (leader, _) = bench.JoinTwice();
        var (follower, _) = bench.JoinTwice();
        bench.Advance(9000);
        Assert.Equal(ClassicGroupState.CompletingRebalance, bench.State);

        var forLeader = bench.Join(leader);
        var forFollower = bench.Join(follower);

        Assert.Equal((1, 1), (forLeader.Join.GenerationId, forFollower.Join.GenerationId));
        Assert.Equal(2, forLeader.Join.Members.Count);
        Assert.Empty(forFollower.Join.Members);
        Assert.Equal(ClassicGroupState.CompletingRebalance, bench.State);
    }

    [Fact]
    public void A_subscription_change_before_assignment_restarts_the_rebalance_and_fails_pending_syncs()
    {
        var bench = new GroupHarness();
        var (leader, _) = bench.JoinTwice();
        var (follower, _) = bench.JoinTwice();
        bench.Advance(9000);
        var sync = bench.Sync(follower, 1);

        bench.Join(leader, topic: "other");

        Assert.Equal(ErrorCode.RebalanceInProgress, sync.Sync.ErrorCode);
        Assert.Equal(ClassicGroupState.PreparingRebalance, bench.State);
    }

    [Fact]
    public void A_second_join_of_a_member_ends_the_first()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        var first = bench.Join(members[0]);

        var second = bench.Join(members[0]);

        Assert.Equal(ErrorCode.RebalanceInProgress, first.Join.ErrorCode);
        Assert.False(second.IsAnswered);
    }

    [Fact]
    public void A_new_member_that_waits_for_five_minutes_is_dropped()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(1);
        var (_, join) = bench.JoinTwice(rebalanceMs: 400_000, sessionMs: 1_000_000);

        KeepAlive(bench, members, 299_999);
        Assert.False(join.IsAnswered);
        KeepAlive(bench, members, 1);

        Assert.Equal(ErrorCode.UnknownMemberId, join.Join.ErrorCode);
    }

    [Fact]
    public void Group_max_size_turns_the_newcomer_away()
    {
        var bench = new GroupHarness(new CoordinatorSettings { MembersMax = 2 });
        bench.StableGroup(2);

        var join = bench.Join();

        Assert.Equal((ErrorCode.GroupMaxSizeReached, ""), (join.Join.ErrorCode, join.Join.MemberId));
        Assert.Equal(ClassicGroupState.Stable, bench.State);
    }

    [Fact]
    public void A_group_over_a_lowered_limit_rebalances_when_loaded_and_shrinks()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(3);
        var small = new GroupHarness(new CoordinatorSettings { MembersMax = 2 });
        foreach (var (key, value) in bench.Log)
            small.Take(key, value);

        small.Failover();
        Assert.Equal(ClassicGroupState.PreparingRebalance, small.State);
        var first = small.Join(members[0]);
        var second = small.Join(members[1]);
        var third = small.Join(members[2]);

        Assert.Equal(ErrorCode.GroupMaxSizeReached, third.Join.ErrorCode);
        Assert.Equal(2, first.Join.GenerationId);
        Assert.Equal(2, second.Join.GenerationId);
    }

    [Fact]
    public void Version_0_has_one_timeout_for_both_purposes()
    {
        var bench = new GroupHarness();

        bench.Join(rebalanceMs: -1, sessionMs: 7000, version: 0);

        Assert.Equal(7000, bench.Live.RebalanceTimeoutMs);
    }

    private static void KeepAlive(GroupHarness bench, string[] members, long ms)
    {
        for (var left = ms; left > 0; left -= 3000)
        {
            bench.Advance(Math.Min(left, 3000));
            foreach (var member in members)
                bench.Heartbeat(member, 1);
        }
    }
}
