using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>LeaveGroup (key 13), versions 0-5.</summary>
/// <remarks>
/// v3 adds multiple members, with per-member errors; v4 is flexible; v5 adds the reason. Divergences from Kafka: none.
/// </remarks>
internal sealed class LeaveGroupHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : GroupHandler<LeaveGroupRequest, LeaveGroupResponse>(coordinator)
{
    protected override void Handle(RequestContext context, LeaveGroupRequest request)
    {
        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        PostToCoordinator(
            context,
            request.GroupId,
            request,
            static (GroupMachine machine, in GroupCaller caller, LeaveGroupRequest requested, in DecisionTime now) =>
                machine.DecideLeave(caller, requested, now)
        );
    }

    protected override LeaveGroupResponse BuildErrorResponse(
        RequestContext context,
        LeaveGroupRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };

    protected override ErrorCode ErrorOf(LeaveGroupResponse response) =>
        response.ErrorCode != ErrorCode.None
            ? response.ErrorCode
            : response
                .Members.Select(static member => member.ErrorCode)
                .FirstOrDefault(static error => error != ErrorCode.None);
}
