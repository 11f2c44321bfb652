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
    ) =>
        DecideAsync<ShareGroupView>(
            call => groups.Post(groupId, call),
            (shares, caller, _) => decide(shares, caller),
            static error => new(error)
        );

    /// <summary>Runs a decision on the shard to which <paramref name="post"/> passes it.</summary>
    internal static Task<T> DecideAsync<T>(
        Action<ShardCall> post,
        Func<ShareGroups, GroupCaller, DecisionTime, GroupDecision> decide,
        Func<ErrorCode, T> failed
    )
    {
        var call = new ShareCall<T>(decide, failed);
        post(call);
        return call.Completion.Task;
    }

    private sealed class ShareCall<T>(
        Func<ShareGroups, GroupCaller, DecisionTime, GroupDecision> decide,
        Func<ErrorCode, T> failed
    ) : GroupCall
    {
        internal TaskCompletionSource<T> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            decide(machine.Shares, new GroupCaller(this, 0, "", ""), now);

        internal override void Respond(object response) => Completion.TrySetResult((T)response);

        internal override void Fail(ErrorCode error) => Completion.TrySetResult(failed(error));
    }
}
