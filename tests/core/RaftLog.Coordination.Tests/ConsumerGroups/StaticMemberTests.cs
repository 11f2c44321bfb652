using System.Text;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>Static members (KIP-345), which can restart without a rebalance (KIP-814).</summary>
public sealed class StaticMemberTests
{
    [Fact]
    public void A_static_member_joins_without_asking_for_an_id_first()
    {
        var bench = new GroupHarness();

        var join = bench.Join(instanceId: "i1");
        bench.Advance(3000);

        Assert.StartsWith("i1-", join.Join.MemberId, StringComparison.Ordinal);
        Assert.Equal("i1", Assert.Single(join.Join.Members).GroupInstanceId);
    }

    [Theory]
    [InlineData('i', 32_767)]
    [InlineData('€', 10_922)]
    [InlineData('€', 10_000)]
    public void The_member_id_for_a_long_instance_id_fits_into_a_protocol_string(char letter, int length)
    {
        var bench = new GroupHarness();
        var instanceId = new string(letter, length);

        var join = bench.Join(instanceId: instanceId);
        bench.Advance(3000);

        Assert.InRange(Encoding.UTF8.GetByteCount(join.Join.MemberId), 1, short.MaxValue);
        Assert.Equal(ErrorCode.None, bench.Sync(join.Join.MemberId, 1, instanceId).Sync.ErrorCode);
    }

    [Fact]
    public void A_restarted_follower_takes_its_place_back_without_a_rebalance()
    {
        var (bench, leader, follower) = TwoStatic();

        var again = bench.Join(instanceId: "i2");

        Assert.Equal((ErrorCode.None, 1, leader), (again.Join.ErrorCode, again.Join.GenerationId, again.Join.Leader));
        Assert.NotEqual(follower, again.Join.MemberId);
        Assert.False(again.Join.SkipAssignment);
        Assert.Equal(ClassicGroupState.Stable, bench.State);
        Assert.Equal("two", Encoding.ASCII.GetString(bench.Sync(again.Join.MemberId, 1, "i2").Sync.Assignment.Span));
        Assert.Equal(ErrorCode.FencedInstanceId, bench.Heartbeat(follower, 1, "i2"));
    }

    [Theory]
    [InlineData("t", ErrorCode.None)]
    [InlineData("added", ErrorCode.RebalanceInProgress)]
    public void A_restarted_member_causes_a_rebalance_only_if_its_topics_change(string topic, ErrorCode expected)
    {
        var (bench, leader, _) = TwoStatic();
        var request = GroupHarness.JoinRequest(instanceId: "i2");
        request.Protocols[0].Metadata = GroupHarness.Subscription(1, ["t", topic], [0]);

        bench.Join(request);

        Assert.Equal(expected, bench.Heartbeat(leader, 1, "i1"));
    }

    [Fact]
    public void A_static_member_of_a_full_group_can_restart()
    {
        var (bench, _, _) = TwoStatic();
        bench.Machine.Settings = bench.Settings with { MembersMax = 2 };

        Assert.Equal(ErrorCode.None, bench.Join(instanceId: "i2").Join.ErrorCode);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, bench.Join(instanceId: "i3").Join.ErrorCode);
    }

    [Fact]
    public void The_new_id_survives_a_failover()
    {
        var (bench, _, follower) = TwoStatic();
        var again = bench.Join(instanceId: "i2").Join.MemberId;

        bench.Failover();

        Assert.Equal(ErrorCode.None, bench.Heartbeat(again, 1, "i2"));
        Assert.Equal(ErrorCode.FencedInstanceId, bench.Heartbeat(follower, 1, "i2"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_id_issued_in_a_rebalance_survives_a_failover_before_the_assignment(bool wasRemoved)
    {
        var (bench, leader, follower) = TwoStatic();
        if (wasRemoved)
            bench.Leave(("", "i1"));
        bench.Join(instanceId: "i3");
        var again = bench.Join(instanceId: "i1");
        bench.Join(follower, "i2");
        var (id, generation) = (again.Join.MemberId, again.Join.GenerationId);

        bench.Failover();

        Assert.Equal(ErrorCode.IllegalGeneration, bench.Heartbeat(id, generation, "i1"));
        Assert.Equal(ErrorCode.FencedInstanceId, bench.Heartbeat(leader, 1, "i1"));
        Assert.Equal(id, bench.Live.LeaderId);
    }

    [Fact]
    public void A_restarted_leader_of_version_9_gets_the_full_response_with_skip_assignment()
    {
        var (bench, _, _) = TwoStatic();

        var again = bench.Join(instanceId: "i1");

        Assert.True(again.Join.SkipAssignment);
        Assert.Equal(again.Join.MemberId, again.Join.Leader);
        Assert.Equal(2, again.Join.Members.Count);
    }

    [Fact]
    public void A_restarted_leader_of_an_older_version_is_not_named_as_leader()
    {
        var (bench, leader, _) = TwoStatic();

        var again = bench.Join(instanceId: "i1", version: 8);

        Assert.False(again.Join.SkipAssignment);
        Assert.Equal(leader, again.Join.Leader);
        Assert.Empty(again.Join.Members);
        Assert.Equal(again.Join.MemberId, bench.Live.LeaderId);
    }

    [Fact]
    public void A_restart_that_would_change_the_protocol_rebalances()
    {
        var bench = new GroupHarness();
        bench.Join(instanceId: "i1", protocols: ["a", "b"]);
        var second = bench.Join(instanceId: "i2", protocols: ["a", "b"]);
        bench.Advance(9000);
        bench.Sync(bench.Live.LeaderId!, 1, "i1", 5, (bench.Live.LeaderId!, "x"));
        bench.Sync(second.Join.MemberId, 1, "i2");

        var again = bench.Join(instanceId: "i2", protocols: ["b"]);

        Assert.False(again.IsAnswered);
        Assert.Equal(GroupRebalanceReason.StaticMemberReplaced, bench.Rebalances[^1]);
    }

    [Fact]
    public void A_restart_before_the_assignment_starts_the_rebalance_over()
    {
        var bench = new GroupHarness();
        bench.Join(instanceId: "i1");
        var second = bench.Join(instanceId: "i2");
        bench.Advance(9000);
        var sync = bench.Sync(second.Join.MemberId, 1, "i2");
        Assert.Equal(ClassicGroupState.CompletingRebalance, bench.State);

        var again = bench.Join(instanceId: "i2");

        Assert.Equal(ErrorCode.FencedInstanceId, sync.Sync.ErrorCode);
        Assert.False(again.IsAnswered);
        Assert.Equal(ClassicGroupState.PreparingRebalance, bench.State);
    }

    [Fact]
    public void A_previous_instance_with_a_pending_join_is_fenced()
    {
        var bench = new GroupHarness();
        var first = bench.Join(instanceId: "i1");

        var second = bench.Join(instanceId: "i1");
        bench.Advance(9000);

        Assert.Equal(ErrorCode.FencedInstanceId, first.Join.ErrorCode);
        Assert.Equal(1, second.Join.GenerationId);
        Assert.Single(second.Join.Members);
    }

    [Fact]
    public void A_known_instance_with_another_id_is_fenced_in_every_request()
    {
        var (bench, leader, follower) = TwoStatic();

        Assert.Equal(ErrorCode.FencedInstanceId, bench.Join(leader, "i2").Join.ErrorCode);
        Assert.Equal(ErrorCode.FencedInstanceId, bench.Sync(leader, 1, "i2").Sync.ErrorCode);
        Assert.Equal(ErrorCode.FencedInstanceId, bench.Heartbeat(leader, 1, "i2"));
        Assert.Equal(ErrorCode.FencedInstanceId, bench.Commit(1, leader, 1, "i2"));
        Assert.Equal(ErrorCode.FencedInstanceId, Assert.Single(bench.Leave((leader, "i2")).Members).ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Heartbeat(follower, 1, "i3"));
    }

    [Fact]
    public void Static_members_keep_their_place_in_a_rebalance_until_their_session_ends()
    {
        var (bench, leader, follower) = TwoStatic(sessionMs: 100_000, rebalanceMs: 6000);

        var join = bench.Join(leader, "i1", rebalanceMs: 6000, sessionMs: 100_000);
        bench.Advance(6000);

        Assert.Equal([leader, follower], join.Join.Members.Select(static member => member.MemberId));
    }

    [Fact]
    public void An_administrator_removes_a_static_member_by_instance_id_alone()
    {
        var (bench, _, _) = TwoStatic();

        var response = bench.Leave(("", "i2"), ("", "i9"), ("", null));

        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownMemberId, ErrorCode.UnknownMemberId],
            response.Members.Select(static row => row.ErrorCode)
        );
        Assert.Null(bench.Live.FindStatic("i2"));
    }

    private static (GroupHarness Bench, string Leader, string Follower) TwoStatic(
        int sessionMs = 10_000,
        int rebalanceMs = 60_000
    )
    {
        var bench = new GroupHarness();
        var first = bench.Join(instanceId: "i1", sessionMs: sessionMs, rebalanceMs: rebalanceMs);
        var second = bench.Join(instanceId: "i2", sessionMs: sessionMs, rebalanceMs: rebalanceMs);
        bench.Advance(6000);
        var (leader, follower) = (first.Join.MemberId, second.Join.MemberId);
        bench.Sync(follower, 1, "i2");
        bench.Sync(leader, 1, "i1", 5, (leader, "one"), (follower, "two"));
        Assert.Equal(ClassicGroupState.Stable, bench.State);
        return (bench, leader, follower);
    }
}
