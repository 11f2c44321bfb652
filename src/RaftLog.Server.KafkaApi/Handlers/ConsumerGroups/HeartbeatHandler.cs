using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>Heartbeat (key 12), versions 0-4.</summary>
/// <remarks>v3 adds static members; v4 is flexible. Divergences from Kafka: none.</remarks>
internal sealed class HeartbeatHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : GroupHandler<HeartbeatRequest, HeartbeatResponse>(coordinator)
{
    protected override void Handle(RequestContext context, HeartbeatRequest request)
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
            static (GroupMachine machine, in GroupCaller caller, HeartbeatRequest requested, in DecisionTime now) =>
                machine.DecideHeartbeat(caller, requested, now),
            appendsNothing: true
        );
    }

    protected override HeartbeatResponse BuildErrorResponse(
        RequestContext context,
        HeartbeatRequest request,
        ErrorCode error
    ) =>
        // As in Kafka, a loading coordinator reports no error: it knows of no rebalance, so the member keeps its
        // generation.
        new() { ErrorCode = error == ErrorCode.CoordinatorLoadInProgress ? ErrorCode.None : error };

    protected override ErrorCode ErrorOf(HeartbeatResponse response) => response.ErrorCode;
}
