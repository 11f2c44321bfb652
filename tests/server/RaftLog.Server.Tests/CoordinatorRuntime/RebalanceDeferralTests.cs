using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.Tests.CoordinatorRuntime;

/// <summary>A group coordinator defers the transfer to the preferred leader during a rebalance.</summary>
public sealed class RebalanceDeferralTests : IDisposable
{
    private readonly ShardHarness _bench = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_deferral_lasts_until_the_rebalance_or_the_coordinator_ends(bool stops)
    {
        _bench.FlushAll();
        Assert.False(_bench.Partition.DeferPreferredLeader);
        var join = new JoinGroupRequest
        {
            GroupId = "g",
            MemberId = "",
            GroupInstanceId = "one",
            SessionTimeoutMs = 10_000,
            RebalanceTimeoutMs = 10_000,
            ProtocolType = "other",
            Protocols = [new() { Name = "range" }],
        };

        _bench.Shard.Post(new Call((machine, caller, now) => machine.DecideJoin(caller, join, now)));
        Assert.True(_bench.Partition.DeferPreferredLeader);

        var leave = new LeaveGroupRequest
        {
            GroupId = "g",
            Members = [new() { MemberId = "", GroupInstanceId = "one" }],
        };
        if (stops)
            _bench.Shard.Detach();
        else
            _bench.Shard.Post(new Call((machine, caller, now) => machine.DecideLeave(caller, leave, now)));
        _bench.Time.Advance(TimeSpan.FromSeconds(11)); // a group's first rebalance waits for further members
        _bench.Shard.Sweep();
        _bench.FlushAll();
        Assert.False(_bench.Partition.DeferPreferredLeader);
    }

    public void Dispose() => _bench.Dispose();

    private sealed class Call(Func<GroupMachine, GroupCaller, DecisionTime, GroupDecision> decide) : GroupCall
    {
        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            decide(machine, new GroupCaller(this, 5, "", ""), now);

        internal override void Respond(object response)
        {
            // The test observes the partition, not the responses.
        }

        internal override void Fail(ErrorCode error) => Assert.Equal(ErrorCode.NotCoordinator, error);
    }
}
