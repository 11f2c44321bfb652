using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Protocol;
using RaftLog.Replication.Shares;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>Turns the callbacks of partitions and coordinators into tasks.</summary>
internal static class ShareTasks
{
    /// <summary>Runs an operation of <see cref="Replication.Shares.Delivery.PartitionShares"/>.</summary>
    internal static Task<ShareResult> RunAsync(Action<Action<ShareResult>> start)
    {
        var completion = new TaskCompletionSource<ShareResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        start(completion.SetResult);
        return completion.Task;
    }

    /// <summary>Runs a decision on this broker, which must be the group's coordinator.</summary>
    internal static Task<ShareGroupView> DecideAsync(
        this GroupCoordinator groups,
        string groupId,
        Func<ShareGroups, GroupCaller, GroupDecision> decide
    )
    {
        var call = new ViewCall(decide);
        groups.Post(groupId, call);
        return call.Completion.Task;
    }

    private sealed class ViewCall(Func<ShareGroups, GroupCaller, GroupDecision> decide) : GroupCall
    {
        internal TaskCompletionSource<ShareGroupView> Completion { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            decide(machine.Shares, new GroupCaller(this, 0, "", ""));

        internal override void Respond(object response) => Completion.TrySetResult((ShareGroupView)response);

        internal override void Fail(ErrorCode error) => Completion.TrySetResult(new ShareGroupView(error));
    }
}
