using System.Text;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>SyncGroup, Heartbeat and LeaveGroup.</summary>
public sealed class MemberTests
{
    [Fact]
    public void Followers_wait_for_the_leaders_assignment_which_is_stored_first()
    {
        var bench = new GroupHarness();
        var (leader, _) = bench.JoinTwice();
        var (follower, _) = bench.JoinTwice();
        bench.Advance(9000);

        var waiting = bench.Sync(follower, 1);
        Assert.False(waiting.IsAnswered);
        var records = bench.Log.Count;
        var sync = bench.Sync(leader, 1, assignments: [(follower, "two"), (leader, "one")]);

        Assert.Equal(records + 1, bench.Log.Count);
        Assert.Equal("one", Encoding.ASCII.GetString(sync.Sync.Assignment.Span));
        Assert.Equal("two", Encoding.ASCII.GetString(waiting.Sync.Assignment.Span));
        Assert.Equal(("consumer", "range"), (waiting.Sync.ProtocolType, waiting.Sync.ProtocolName));
        Assert.Equal(ClassicGroupState.Stable, bench.State);
    }

    [Fact]
    public void A_member_the_leader_forgot_gets_an_empty_assignment()
    {
        var bench = new GroupHarness();
        var (leader, _) = bench.JoinTwice();
        var (follower, _) = bench.JoinTwice();
        bench.Advance(9000);

        bench.Sync(leader, 1, assignments: [(leader, "all"), ("unknown", "some")]);

        Assert.Equal(0, bench.Sync(follower, 1).Sync.Assignment.Length);
    }

    [Fact]
    public void Sync_in_a_stable_group_returns_the_assignment_also_after_a_failover()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);

        bench.Failover();

        Assert.Equal("part-1", Encoding.ASCII.GetString(bench.Sync(members[1], 1).Sync.Assignment.Span));
    }

    [Fact]
    public void Sync_is_judged_by_member_generation_and_protocol()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();

        Assert.Equal(ErrorCode.UnknownMemberId, bench.Sync("unknown", 1).Sync.ErrorCode);
        Assert.Equal(ErrorCode.IllegalGeneration, bench.Sync(members[0], 2).Sync.ErrorCode);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, Sync(bench, members[0], "consumer", "sticky"));
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, Sync(bench, members[0], "connect", "range"));
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, Sync(bench, members[0], null, null));
        Assert.Equal(ErrorCode.None, Sync(bench, members[0], null, null, version: 4));
    }

    [Fact]
    public void Sync_during_a_rebalance_sends_the_member_back_to_join()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        bench.Join(members[0]);

        Assert.Equal(ErrorCode.RebalanceInProgress, bench.Sync(members[1], 1).Sync.ErrorCode);
    }

    [Fact]
    public void Members_that_joined_and_never_fetch_their_assignment_are_dropped_after_the_rebalance_timeout()
    {
        var bench = new GroupHarness();
        var (leader, _) = bench.JoinTwice(rebalanceMs: 20_000, sessionMs: 100_000);
        var (silent, _) = bench.JoinTwice(rebalanceMs: 20_000, sessionMs: 100_000);
        bench.Advance(6000);
        bench.Sync(leader, 1, assignments: [(leader, "a")]);
        Assert.Equal(ClassicGroupState.Stable, bench.State);

        bench.Advance(20_000);

        Assert.Equal(GroupRebalanceReason.SyncTimedOut, bench.Rebalances[^1]);
        Assert.Equal(ErrorCode.RebalanceInProgress, bench.Heartbeat(leader, 1));
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat(silent, 1));
    }

    [Fact]
    public void An_oversized_assignment_fails_all_members_and_restarts_the_rebalance()
    {
        var bench = new GroupHarness(new CoordinatorSettings { RecordBytesMax = 400 });
        var (leader, _) = bench.JoinTwice();
        bench.Advance(3000);

        var sync = bench.Sync(leader, 1, assignments: [(leader, new string('x', 500))]);

        Assert.Equal(ErrorCode.UnknownServerError, sync.Sync.ErrorCode);
        Assert.Equal(ClassicGroupState.PreparingRebalance, bench.State);
        Assert.Equal(GroupRebalanceReason.AssignmentNotStored, bench.Rebalances[^1]);
    }

    [Fact]
    public void Heartbeat_responses_depend_on_state_member_and_generation()
    {
        var bench = new GroupHarness();
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat("nobody", 1));
        var (leader, _) = bench.JoinTwice();
        bench.Advance(3000);

        Assert.Equal(ErrorCode.None, bench.Heartbeat(leader, 1));
        bench.Sync(leader, 1, assignments: [(leader, "a")]);
        Assert.Equal(ErrorCode.None, bench.Heartbeat(leader, 1));
        Assert.Equal(ErrorCode.IllegalGeneration, bench.Heartbeat(leader, 0));
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat("unknown", 1));
        bench.JoinTwice();
        Assert.Equal(ErrorCode.RebalanceInProgress, bench.Heartbeat(leader, 1));
    }

    [Fact]
    public void A_silent_member_is_dropped_after_its_session_timeout_and_the_others_rebalance()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        bench.Heartbeat(members[0], 1);
        bench.Heartbeat(members[1], 1);

        bench.Advance(9999);
        bench.Heartbeat(members[0], 1);
        Assert.Equal(ClassicGroupState.Stable, bench.State);
        bench.Advance(1);

        Assert.Equal(ClassicGroupState.PreparingRebalance, bench.State);
        Assert.Equal(GroupRebalanceReason.MemberExpired, bench.Rebalances[^1]);
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat(members[1], 1));
    }

    [Fact]
    public void Removing_the_last_member_empties_the_group_and_bumps_the_generation()
    {
        var bench = new GroupHarness();
        bench.StableGroup();

        bench.Advance(10_000);

        Assert.Equal(ClassicGroupState.Empty, bench.State);
        bench.Failover();
        Assert.Equal(
            ("Empty", 2, "consumer"),
            (bench.Describe().GroupState, bench.Live.Generation, bench.Describe().ProtocolType)
        );
    }

    [Fact]
    public void Members_that_wait_for_a_response_do_not_expire()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        var join = bench.Join(members[0]);

        for (var i = 0; i < 10; i++)
        {
            bench.Advance(5000);
            bench.Heartbeat(members[1], 1);
        }

        Assert.False(join.IsAnswered);
        bench.Join(members[1]);
        Assert.Equal(2, join.Join.Members.Count);
    }

    [Fact]
    public void A_commit_keeps_the_session_alive()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();

        bench.Advance(9000);
        Assert.Equal(ErrorCode.None, bench.Commit(1, members[0], 1));
        bench.Advance(9000);

        Assert.Equal(ErrorCode.None, bench.Heartbeat(members[0], 1));
    }

    [Fact]
    public void After_a_failover_members_get_a_whole_session_timeout_anew()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();
        bench.Advance(9000);

        bench.Failover();
        bench.Advance(9999);
        Assert.Equal(ErrorCode.None, bench.Heartbeat(members[0], 1));
        bench.Advance(10_000);

        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat(members[0], 1));
    }

    [Fact]
    public void Leave_responds_for_each_member_and_rebalances_once()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(3);
        var rebalances = bench.Rebalances.Count;

        var response = bench.Leave((members[1], null), ("unknown", null), (members[2], "no-instance"));

        Assert.Equal(ErrorCode.None, response.ErrorCode);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownMemberId, ErrorCode.UnknownMemberId],
            response.Members.Select(static row => row.ErrorCode)
        );
        Assert.Equal(rebalances + 1, bench.Rebalances.Count);
        Assert.Equal(GroupRebalanceReason.MemberLeft, bench.Rebalances[^1]);
    }

    [Fact]
    public void Leave_below_version_3_names_one_member_and_responds_at_the_top()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();

        Assert.Equal(ErrorCode.UnknownMemberId, LeaveOld(bench, "unknown").ErrorCode);
        var left = LeaveOld(bench, members[0]);

        Assert.Equal(ErrorCode.None, left.ErrorCode);
        Assert.Empty(left.Members);
        Assert.Equal(ClassicGroupState.Empty, bench.State);
    }

    [Fact]
    public void A_pending_member_may_leave()
    {
        var bench = new GroupHarness();
        var pending = bench.Join().Join.MemberId;

        Assert.Equal(ErrorCode.None, Assert.Single(bench.Leave((pending, null)).Members).ErrorCode);
        Assert.Empty(bench.Live.PendingMembers);
    }

    [Fact]
    public void Leaving_during_a_rebalance_completes_it_when_everybody_else_has_joined()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        var join = bench.Join(members[0]);

        bench.Leave((members[1], null));

        Assert.Equal(members[0], Assert.Single(join.Join.Members).MemberId);
    }

    private static ErrorCode Sync(GroupHarness bench, string memberId, string? type, string? name, short version = 5) =>
        bench
            .Ask(
                caller =>
                    bench.Machine.DecideSync(
                        caller,
                        new SyncGroupRequest
                        {
                            GroupId = GroupHarness.Group,
                            MemberId = memberId,
                            GenerationId = 1,
                            ProtocolType = type,
                            ProtocolName = name,
                        },
                        bench.Now
                    ),
                version
            )
            .Sync.ErrorCode;

    private static LeaveGroupResponse LeaveOld(GroupHarness bench, string memberId) =>
        bench
            .Ask(
                caller =>
                    bench.Machine.DecideLeave(
                        caller,
                        new LeaveGroupRequest { GroupId = GroupHarness.Group, MemberId = memberId },
                        bench.Now
                    ),
                version: 2
            )
            .Is<LeaveGroupResponse>();
}
