using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Coordination.Tests.ConsumerGroups.Consumer.ConsumerHarnessExtensions;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>KIP-848 reconciliation: assigning, revoking and handing over partitions.</summary>
public sealed class ReconciliationTests
{
    private readonly GroupHarness _bench = new() { Topics = TestTopics.View(("t", 4)) };

    [Fact]
    public void The_first_member_gets_everything_at_once()
    {
        var response = _bench.JoinConsumer("a");

        Assert.Equal(("a", 1, 5000), (response.MemberId, response.MemberEpoch, response.HeartbeatIntervalMs));
        Assert.Equal(TestTopics.Set("t", 0, 1, 2, 3), response.Assigned());
        Assert.Equal("Stable", _bench.Consumers().StateName);
        Assert.Equal([GroupRebalanceReason.MemberJoined], _bench.Rebalances);
    }

    [Fact]
    public void A_partition_is_handed_over_only_after_its_owner_has_confirmed()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;

        var joined = _bench.JoinConsumer("b");
        Assert.Equal(
            (2, 0, "Reconciling"),
            (joined.MemberEpoch, joined.Assigned()!.Count, _bench.Consumers().StateName)
        );
        var revoking = _bench.Beat("a", 1, all);
        var kept = revoking.Assigned()!;
        Assert.Equal((1, 2), (revoking.MemberEpoch, kept.Count));

        // No partition moves until the member acknowledges the revocation.
        Assert.Equal((1, null), Shown(_bench.Beat("a", 1)));
        Assert.Equal((1, null), Shown(_bench.Beat("a", 1, all)));
        Assert.Equal((2, null), Shown(_bench.Beat("b", 2)));
        Assert.Equal((2, null), Shown(_bench.Beat("a", 1, kept)));
        var gained = _bench.Beat("b", 2).Assigned();

        Assert.Equal(all.Except(kept), gained);
        Assert.Equal("Stable", _bench.Consumers().StateName);
        Assert.Equal((2, null), Shown(_bench.Beat("a", 2, kept)));
    }

    [Fact]
    public void A_group_counts_as_rebalancing_until_it_is_reconciled_also_after_a_failover()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        Assert.False(_bench.Machine.HasRebalancingGroup());

        _bench.JoinConsumer("b");
        Assert.True(_bench.Machine.HasRebalancingGroup());
        _bench.Failover();
        Assert.True(_bench.Machine.HasRebalancingGroup());

        _bench.Beat("a", 1, _bench.Beat("a", 1, all).Assigned());
        _bench.Beat("b", 2);
        Assert.False(_bench.Machine.HasRebalancingGroup());
    }

    [Fact]
    public void A_heartbeat_that_says_nothing_new_writes_nothing_and_gets_a_response_at_once()
    {
        _bench.TwoShare();
        var records = _bench.Log.Count;

        var decision = _bench.Machine.DecideConsumerHeartbeat(
            new GroupCaller(new RecordedRequest(), 1, "client", "/10.0.0.7"),
            BeatOf("a", 2),
            lookup: null,
            _bench.Now
        );

        Assert.True(decision.RespondsImmediately);
        Assert.Equal((0, records), (decision.Records.Count, _bench.Log.Count));
    }

    [Fact]
    public void A_member_that_does_not_revoke_in_time_is_fenced()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        _bench.Beat("a", 1, all);

        for (var second = 0; second < 60; second += 5)
        {
            _bench.Advance(5000);
            if (second < 55)
                _bench.Beat("a", 1, all);
            _bench.Beat("b", 2);
        }

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("a", 1, all).ErrorCode);
        Assert.Contains(GroupRebalanceReason.RevocationTimedOut, _bench.Rebalances);
        var epoch = _bench.Consumers().Find("b")!.Current.Epoch;
        _bench.Beat("b", epoch);
        Assert.Equal(all, _bench.Consumers().Find("b")!.Current.Assigned);
    }

    [Fact]
    public void A_timely_revocation_cancels_the_rebalance_timeout()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        var kept = _bench.Beat("a", 1, all).Assigned()!;
        _bench.Advance(30_000);
        _bench.Beat("a", 1, kept);
        _bench.Beat("b", 2);
        _bench.Advance(40_000);

        Assert.Equal(ErrorCode.None, _bench.Beat("a", 2).ErrorCode);
    }

    [Fact]
    public void A_silent_member_is_dropped_and_its_partitions_are_free()
    {
        var (first, second) = _bench.TwoShare();
        _bench.Advance(30_000);
        _bench.Beat("a", 2);
        _bench.Advance(15_000);

        var response = _bench.Beat("a", 2, first);

        Assert.Equal(3, response.MemberEpoch);
        Assert.Equal(first.Union(second), response.Assigned());
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("b", 2).ErrorCode);
    }

    [Fact]
    public void A_member_that_leaves_frees_its_partitions_at_once()
    {
        var (first, second) = _bench.TwoShare();

        Assert.Equal((-1, null), Shown(_bench.Beat("b", -1)));
        Assert.Equal("Assigning", _bench.Consumers().StateName);

        Assert.Equal(first.Union(second), _bench.Beat("a", 2, first).Assigned());
        Assert.Equal(-1, _bench.Beat("a", -1).MemberEpoch);
        Assert.Equal("Empty", _bench.Consumers().StateName);
    }

    [Theory]
    [InlineData(3, false, ErrorCode.FencedMemberEpoch)]
    [InlineData(1, true, ErrorCode.FencedMemberEpoch)]
    [InlineData(2, true, ErrorCode.None)]
    public void A_member_with_a_wrong_epoch_is_fenced(int epoch, bool withTooMuch, ErrorCode expected)
    {
        var (first, second) = _bench.TwoShare();

        Assert.Equal(expected, _bench.Beat("a", epoch, withTooMuch ? first.Union(second) : first).ErrorCode);
    }

    [Fact]
    public void The_previous_epoch_is_accepted_after_a_lost_response_and_the_assignment_is_resent()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        var kept = _bench.Beat("a", 1, all).Assigned()!;
        _bench.Beat("a", 1, kept);

        var again = _bench.Beat("a", 1, kept);

        Assert.Equal((ErrorCode.None, 2), (again.ErrorCode, again.MemberEpoch));
        Assert.Equal(kept, again.Assigned());
        Assert.Equal(ErrorCode.FencedMemberEpoch, _bench.Beat("a", 1).ErrorCode);
    }

    [Fact]
    public void A_member_that_joins_again_gets_what_it_had()
    {
        var (first, _) = _bench.TwoShare();

        var again = _bench.JoinConsumer("a");

        Assert.Equal(2, again.MemberEpoch);
        Assert.Equal(first, again.Assigned());
        Assert.Equal("Stable", _bench.Consumers().StateName);
    }

    [Fact]
    public void Rejoining_completes_a_pending_revocation()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        var kept = _bench.Beat("a", 1, all).Assigned()!;

        Assert.Equal(kept, _bench.JoinConsumer("a").Assigned());

        Assert.Equal(all.Except(kept), _bench.Beat("b", 2).Assigned());
    }

    [Fact]
    public void A_changed_subscription_makes_a_new_target()
    {
        _bench.Topics = TestTopics.View(("t", 2), ("u", 2));
        var all = _bench.JoinConsumer("a").Assigned()!;
        var change = BeatOf("a", 1, all);
        change.SubscribedTopicNames = ["u"];

        var changed = _bench.Ask(change);

        Assert.Equal((1, 0), (changed.MemberEpoch, changed.Assigned()!.Count));
        Assert.Equal(TestTopics.Set("u", 0, 1), _bench.Beat("a", 1, PartitionSet.Empty).Assigned());
        Assert.Contains(GroupRebalanceReason.SubscriptionChanged, _bench.Rebalances);
    }

    [Fact]
    public void The_assignor_most_members_ask_for_is_used()
    {
        _bench.JoinConsumer("a", assignor: "range");
        Assert.Equal("range", _bench.DescribeConsumers().AssignorName);

        _bench.JoinConsumer("b", assignor: "uniform");
        _bench.JoinConsumer("c", assignor: "uniform");

        Assert.Equal("uniform", _bench.DescribeConsumers().AssignorName);
    }

    [Fact]
    public void A_new_coordinator_resumes_a_reconciliation_in_progress()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        var kept = _bench.Beat("a", 1, all).Assigned()!;

        _bench.Failover();

        Assert.Equal((2, null), Shown(_bench.Beat("a", 1, kept)));
        Assert.Equal(all.Except(kept), _bench.Beat("b", 2).Assigned());
        _bench.Failover();
        Assert.Equal("Stable", _bench.Consumers().StateName);
        _bench.Advance(44_000);
        Assert.Equal(ErrorCode.None, _bench.Beat("a", 2).ErrorCode);
        _bench.Advance(2000);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("b", 2).ErrorCode);
    }

    [Fact]
    public void A_new_coordinator_still_fences_a_member_that_does_not_revoke()
    {
        var all = _bench.JoinConsumer("a").Assigned()!;
        _bench.JoinConsumer("b");
        _bench.Beat("a", 1, all);
        _bench.Failover();
        _bench.Advance(40_000);
        _bench.Beat("a", 1);
        _bench.Advance(21_000);

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("a", 1).ErrorCode);
    }

    private static (int Epoch, PartitionSet? Assigned) Shown(ConsumerGroupHeartbeatResponse response)
    {
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return (response.MemberEpoch, response.Assigned());
    }
}
