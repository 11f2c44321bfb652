using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>ShareGroupHeartbeat (key 76), version 1.</summary>
/// <remarks>Divergences from Kafka: the first response already has the assignment.</remarks>
internal sealed class ShareGroupHeartbeatHandler(
    IAuthorizer authorizer,
    GroupCoordinator coordinator,
    ShareStateService shares
) : GroupHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(coordinator)
{
    protected override void Handle(RequestContext context, ShareGroupHeartbeatRequest request)
    {
        if (shares.CheckAccess(authorizer, context, AclOperation.Read, request.GroupId) is { IsOk: false } denial)
            Respond(context, new() { ErrorCode = denial.Error, ErrorMessage = denial.Message });
        else if (
            request.SubscribedTopicNames?.Exists(name => !authorizer.AllowsTopic(context, AclOperation.Describe, name))
            == true
        )
            Deny(context, request, ErrorCode.TopicAuthorizationFailed);
        else
            PostToCoordinator(context, request.GroupId, request, static (machine, in caller, heartbeat, in now) =>
                machine.Shares.DecideHeartbeat(caller, heartbeat, now)
            );
    }

    protected override ShareGroupHeartbeatResponse BuildErrorResponse(
        RequestContext context,
        ShareGroupHeartbeatRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };

    protected override ErrorCode ErrorOf(ShareGroupHeartbeatResponse response) => response.ErrorCode;
}
