using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>SyncGroup (key 14), versions 0-5.</summary>
/// <remarks>
/// Responds when the leader's assignment is stored. v3 adds static members; v4 is flexible; v5 verifies the protocol
/// type and name (KIP-559). Divergences from Kafka: if a member syncs again while its first request is waiting, the
/// first request fails with REBALANCE_IN_PROGRESS.
/// </remarks>
internal sealed class SyncGroupHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : GroupHandler<SyncGroupRequest, SyncGroupResponse>(coordinator)
{
    protected override void Handle(RequestContext context, SyncGroupRequest request)
    {
        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        // Copy the assignments: the group retains them, and the frame's buffer is reused.
        foreach (var row in request.Assignments)
            row.Assignment = row.Assignment.ToArray();
        PostToCoordinator(
            context,
            request.GroupId,
            request,
            static (GroupMachine machine, in GroupCaller caller, SyncGroupRequest requested, in DecisionTime now) =>
                machine.DecideSync(caller, requested, now)
        );
    }

    protected override SyncGroupResponse BuildErrorResponse(
        RequestContext context,
        SyncGroupRequest request,
        ErrorCode error
    ) =>
        // A loading coordinator has lost the rebalance state, so the member must rejoin. Clients do not expect
        // COORDINATOR_LOAD_IN_PROGRESS here.
        new() { ErrorCode = error == ErrorCode.CoordinatorLoadInProgress ? ErrorCode.RebalanceInProgress : error };

    protected override ErrorCode ErrorOf(SyncGroupResponse response) => response.ErrorCode;
}
