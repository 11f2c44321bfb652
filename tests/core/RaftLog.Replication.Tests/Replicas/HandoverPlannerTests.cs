using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Leadership;

namespace RaftLog.Replication.Tests.Replicas;

public sealed class HandoverPlannerTests
{
    private const int ElectionTicks = 10;
    private const int RebalanceTicks = 5;

    private static readonly NodeId Self = new(1);
    private static readonly LeaderCondition Healthy = new(HasCommitted: true);

    private readonly HandoverPlanner _planner = new(
        new ReplicaSettings
        {
            Raft = new RaftOptions { SelfId = Self, ElectionTimeoutTicks = ElectionTicks },
            RebalanceTicks = RebalanceTicks,
            DeferralTicksMax = 50,
        },
        new Broker.FixedRandom()
    );

    [Fact]
    public void A_draining_leader_chooses_the_longest_log_on_a_working_disk()
    {
        Successor[] followers = [Follower(2, last: 5), Follower(3, last: 7), Follower(4, last: 9, DiskState.Failed)];

        Assert.Equal((1, new NodeId(3)), FirstTransfer(Healthy with { IsDraining = true }, followers));
    }

    [Fact]
    public void The_pause_between_attempts_doubles()
    {
        var pauses = new List<int?>();
        for (var attempt = 0; attempt < 4; attempt++)
        {
            pauses.Add(FirstTransfer(Healthy with { IsDraining = true }, [Follower(2)])?.Ticks);
            _planner.AttemptEnded();
        }

        Assert.Equal([1, ElectionTicks, 2 * ElectionTicks, 4 * ElectionTicks], pauses);
    }

    [Fact]
    public void Balancing_waits_for_a_stable_broker_but_a_reassignment_does_not()
    {
        var unstable = Healthy with { IsPreferredStable = false };
        Successor[] followers = [Follower(2), Follower(3)];

        _planner.Prefer(new NodeId(2));
        Assert.Null(FirstTransfer(unstable, followers));

        _planner.Prefer(new NodeId(3));
        Assert.Equal(new NodeId(3), FirstTransfer(unstable, followers)?.To);
    }

    [Fact]
    public void A_deferral_postpones_balancing_only_for_a_limited_time()
    {
        _planner.Prefer(new NodeId(2));

        Assert.InRange(FirstTransfer(Healthy, [Follower(2)], isDeferred: true)!.Value.Ticks, 51, 51 + RebalanceTicks);
    }

    [Fact]
    public void A_corrupt_leader_that_cannot_commit_is_stuck_after_six_election_timeouts()
    {
        var ticks = 0;
        for (; !_planner.IsStuck; ticks++)
        {
            _planner.Tick(Self);
            Assert.Null(_planner.Next(new(HasCommitted: false, IsCorrupt: true), [], isDeferred: false));
        }

        Assert.Equal(1 + (6 * ElectionTicks), ticks);
    }

    private static Successor Follower(int id, long last = 1, DiskState disk = DiskState.Healthy) =>
        new(new Member(new NodeId(id), Guid.Empty), new LogIndex(last), disk, HasFasterDisk: false);

    private (int Ticks, NodeId To)? FirstTransfer(
        LeaderCondition leader,
        Successor[] followers,
        bool isDeferred = false
    )
    {
        for (var ticks = 1; ticks <= 100; ticks++)
        {
            _planner.Tick(Self);
            if (_planner.Next(leader, followers, isDeferred) is { } successor)
                return (ticks, successor);
        }

        return null;
    }
}
