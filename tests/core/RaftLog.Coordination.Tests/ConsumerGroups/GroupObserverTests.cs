using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>The group events reported to operators, in both protocols.</summary>
public sealed class GroupObserverTests
{
    private readonly GroupHarness _bench = new();

    [Fact]
    public void A_classic_group_reports_joins_rebalance_reasons_and_rebalance_completion()
    {
        _bench.StableGroup();

        Assert.Equal(["client/10.0.0.7 joined: 1", "rebalance: MemberJoined", "generation 1 of 1"], _bench.Told);
    }

    [Fact]
    public void A_classic_group_reports_which_member_missed_heartbeats_and_for_how_long()
    {
        _bench.StableGroup();
        _bench.Told.Clear();

        _bench.Advance(10_000);

        Assert.Equal(
            ["client/10.0.0.7 left, MemberExpired after 10000: 0", "rebalance: MemberExpired", "generation 2 of 0"],
            _bench.Told
        );
    }

    [Fact]
    public void The_leave_reason_of_a_member_is_reported()
    {
        var ids = _bench.StableGroup(members: 2);
        _bench.Told.Clear();
        var request = new LeaveGroupRequest
        {
            GroupId = GroupHarness.Group,
            Members = [new LeaveGroupRequest.MemberIdentity { MemberId = ids[1], Reason = ", poll timeout" }],
        };

        _bench.Ask(caller => _bench.Machine.DecideLeave(caller, request, _bench.Now));

        Assert.Equal(
            ["client/10.0.0.7 left, MemberLeft after 0, poll timeout: 1", "rebalance: MemberLeft"],
            _bench.Told
        );
    }

    [Fact]
    public void A_member_removed_for_not_rejoining_is_reported()
    {
        var ids = _bench.StableGroup(members: 2);
        var leader = ids[0];
        _bench.Join(leader);
        _bench.Told.Clear();

        for (var i = 0; i < 10; i++)
        {
            // The member sends heartbeats but does not rejoin.
            _bench.Advance(6000);
            if (_bench.Live.Find(ids[1]) is not null)
                _bench.Heartbeat(ids[1], 1);
        }

        Assert.Equal(["client/10.0.0.7 left, RejoinTimedOut after 60000: 1"], _bench.Told);
    }

    [Fact]
    public void A_rebalance_is_reported_complete_when_the_last_member_has_its_partitions()
    {
        var (_, second) = _bench.TwoShare();
        Assert.Equal(
            [
                "client/10.0.0.7 joined: 1",
                "rebalance: MemberJoined",
                "generation 1 of 1",
                "client/10.0.0.7 joined: 2",
                "rebalance: MemberJoined",
                "generation 2 of 2",
            ],
            _bench.Told
        );
        _bench.Told.Clear();

        _bench.Beat("a", -1);
        _bench.Beat("b", 2, second);
        _bench.Advance(45_000);

        Assert.Equal(
            [
                "client/10.0.0.7 left, MemberLeft after 0: 1",
                "rebalance: MemberLeft",
                "generation 3 of 1",
                "client/10.0.0.7 left, MemberExpired after 45000: 0",
                "rebalance: MemberExpired",
                "generation 4 of 0",
            ],
            _bench.Told
        );
    }
}
