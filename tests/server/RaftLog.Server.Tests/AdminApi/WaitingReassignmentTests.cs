using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>A reassignment that cannot take its next step.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class WaitingReassignmentTests
{
    [Fact]
    public async Task A_blocked_reassignment_is_explained_and_can_be_cancelled_while_the_broker_is_down()
    {
        const string Question = "explain/partitions/orders/0?watchMs=100";
        await using var cluster = await BrokerCluster.FormedAsync(3);
        using var api = new ApiClient(cluster[1]);
        await cluster.CreateAsync("orders", 1, 2, 3);
        await cluster.KillAsync(2);
        await cluster.EverywhereAsync("orders", static partition => partition.State.InSync.Length == 2);

        await cluster.DecideAsync(static machine => machine.DecideReassign([new("orders", 0, [1, 2])], true));
        var waiting = await api.UntilAsync<Explanation<ReplicaLook>>(
            Question,
            static seen => seen.Causes.Any(IsBlocked),
            isWhole: false
        );
        var cause = waiting.Causes.Single(IsBlocked);
        Assert.Equal(
            "The reassignment of orders-0 waits for broker 2: its next step would leave the partition without a quorum.",
            cause.Message
        );
        Assert.Equal((2, "raftlog cluster reassignments cancel orders"), (cause.Broker, cause.Command));

        var cancelled = await cluster.DecideAsync(static machine =>
            machine.DecideReassign([new("orders", 0, null)], true)
        );
        Assert.Equal(ErrorCode.None, cancelled.Single().Error);
        await cluster.EverywhereAsync("orders", static partition =>
            !partition.HasTarget
            && partition.State.Voters.SequenceEqual(partition.Assignment)
            && partition.Replicas.Length == 3
        );
        await api.UntilAsync<Explanation<ReplicaLook>>(
            Question,
            static seen =>
                !seen.Causes.Any(IsBlocked) && seen.Figures.Any(static each => each.Role == MemberRole.Leader),
            isWhole: false
        );
    }

    [Fact]
    public async Task A_reassignment_that_waits_for_maintenance_mode_to_end_is_explained()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3, isSteady: true);
        using var api = new ApiClient(cluster[1]);
        await cluster.CreateAsync("orders", 1);
        await cluster.DecideAsync(static machine =>
            machine.DecideIncrementalAlterConfigs(
                [
                    new(
                        new(ConfigResourceType.Broker, "2"),
                        [new(ConfigOperation.Set, OperationsConfigs.MaintenanceMode, "true")]
                    ),
                ],
                validateOnly: false
            )
        );

        await cluster.DecideAsync(static machine => machine.DecideReassign([new("orders", 0, [2])], true));
        await cluster.EverywhereAsync("orders", static partition => partition.State.Voters.Length == 2);

        var waiting = await api.UntilAsync<Explanation<ReplicaLook>>(
            "explain/partitions/orders/0?watchMs=100",
            static seen => seen.Causes.Any(static cause => IsBlocked(cause) || cause.Code == "moving"),
            isWhole: false
        );
        Assert.Equal(
            "The reassignment of orders-0 waits for broker 2, which accepts no leadership in maintenance mode.",
            Assert.Single(waiting.Causes, IsBlocked).Message
        );
    }

    private static bool IsBlocked(Cause cause) => cause.Code == "moveBlocked";
}
