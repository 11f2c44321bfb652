using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Groups;

/// <summary>Asks a shard for all offsets of a group.</summary>
internal sealed class FetchCall(string group) : GroupCall
{
    private readonly TaskCompletionSource<OffsetFetchResponse.Group> _answer = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    internal Task<OffsetFetchResponse.Group> Task => _answer.Task;

    internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
        machine.DecideOffsetFetch(
            new GroupCaller(this, 8, "", ""),
            new OffsetFetchRequest.Group { GroupId = group, Topics = null },
            requireStable: true
        );

    internal override void Respond(object response) => _answer.TrySetResult((OffsetFetchResponse.Group)response);

    internal override void Fail(ErrorCode error) =>
        _answer.TrySetResult(new OffsetFetchResponse.Group { GroupId = group, ErrorCode = error });
}
