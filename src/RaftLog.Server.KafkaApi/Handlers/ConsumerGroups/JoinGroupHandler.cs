using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>JoinGroup (key 11), versions 0-9.</summary>
/// <remarks>
/// Responds when the next generation's members are known. v1 adds the rebalance timeout; v4 adds MEMBER_ID_REQUIRED
/// (KIP-394); v5 adds static members (KIP-345); v6 is flexible; v7 adds the protocol type; v8 adds the reason; v9 adds
/// the skip-assignment flag (KIP-814). Divergences from Kafka: if a member joins again while its first request is
/// waiting, the first request fails with REBALANCE_IN_PROGRESS, whereas Kafka never responds to the first.
/// </remarks>
internal sealed class JoinGroupHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : GroupHandler<JoinGroupRequest, JoinGroupResponse>(coordinator)
{
    private const int NoGeneration = -1;

    protected override void Handle(RequestContext context, JoinGroupRequest request)
    {
        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        // Copy the metadata: the group retains it, and the frame's buffer is reused after this returns.
        foreach (var protocol in request.Protocols)
            protocol.Metadata = protocol.Metadata.ToArray();
        PostToCoordinator(
            context,
            request.GroupId,
            request,
            static (GroupMachine machine, in GroupCaller caller, JoinGroupRequest requested, in DecisionTime now) =>
                machine.DecideJoin(caller, requested, now)
        );
    }

    protected override JoinGroupResponse BuildErrorResponse(
        RequestContext context,
        JoinGroupRequest request,
        ErrorCode error
    ) =>
        new()
        {
            ErrorCode = error,
            MemberId = request.MemberId,
            GenerationId = NoGeneration,
            ProtocolName = "",
        };

    protected override ErrorCode ErrorOf(JoinGroupResponse response) => response.ErrorCode;
}
