using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>OffsetCommit (key 8), versions 2-10.</summary>
/// <remarks>
/// v2-4 have a per-request retention time; v6 adds leader epochs; v7 adds static members; v8 is flexible; v10 adds
/// topic ids. An empty group id is allowed, for old clients. Divergences from Kafka: none.
/// </remarks>
internal sealed class OffsetCommitHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator coordinator
) : GroupHandler<OffsetCommitRequest, OffsetCommitResponse>(coordinator)
{
    private const short TopicIdsFromVersion = 10;

    protected override void Handle(RequestContext context, OffsetCommitRequest request)
    {
        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        var commit = new FilteredOffsetCommit(
            authorizer,
            cluster,
            context,
            request,
            hasTopicIds: context.Version >= TopicIdsFromVersion
        );
        PostToCoordinator(
            context,
            request.GroupId,
            commit.Accepted,
            static (GroupMachine machine, in GroupCaller caller, OffsetCommitRequest requested, in DecisionTime now) =>
                machine.DecideOffsetCommit(caller, requested, now),
            commit.Merge,
            isNeeded: commit.Accepted.Topics.Count > 0
        );
    }

    protected override OffsetCommitResponse BuildErrorResponse(
        RequestContext context,
        OffsetCommitRequest request,
        ErrorCode error
    ) => FilteredOffsetCommit.ErrorResponse(request, error);

    protected override ErrorCode ErrorOf(OffsetCommitResponse response) =>
        response
            .Topics.SelectMany(static topic => topic.Partitions)
            .Select(static row => row.ErrorCode)
            .FirstOrDefault(static error => error != ErrorCode.None);
}
