using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>DescribeGroups (key 15), versions 0-6.</summary>
/// <remarks>
/// v3 adds authorized operations; v4 adds static members; v5 is flexible; v6 returns an error for an unknown group,
/// which earlier versions report as Dead (KIP-1043). Divergences from Kafka: none.
/// </remarks>
internal sealed class DescribeGroupsHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : RequestHandler<DescribeGroupsRequest, DescribeGroupsResponse>
{
    protected override void Handle(RequestContext context, DescribeGroupsRequest request)
    {
        var groups = request.Groups;
        var fanOut = new GroupFanOut<DescribeGroupsResponse.DescribedGroup>(coordinator, context, groups.Count, rows =>
            Respond(context, request, rows)
        );
        for (var i = 0; i < groups.Count; i++)
        {
            var groupId = groups[i];
            if (authorizer.AllowsGroup(context, AclOperation.Describe, groupId))
                fanOut.AddCall(
                    i,
                    groupId,
                    (machine, caller) => machine.DecideDescribe(caller, groupId),
                    error => Failed(groupId, error)
                );
            else
                fanOut.SetResult(i, Failed(groupId, ErrorCode.GroupAuthorizationFailed));
        }

        fanOut.Start();
    }

    protected override DescribeGroupsResponse BuildErrorResponse(
        RequestContext context,
        DescribeGroupsRequest request,
        ErrorCode error
    ) => new() { Groups = [.. request.Groups.Select(group => Failed(group, error))] };

    private static DescribeGroupsResponse.DescribedGroup Failed(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = error };

    private void Respond(
        RequestContext context,
        DescribeGroupsRequest request,
        DescribeGroupsResponse.DescribedGroup[] rows
    )
    {
        foreach (var row in rows)
        {
            // Up to v5, an unknown group is not an error, so its authorized operations are returned too.
            var error = ErrorVersions.KnownTo(ApiKey.DescribeGroups, context.Version, row.ErrorCode);
            context.RecordError(error);
            if (request.IncludeAuthorizedOperations && error == ErrorCode.None)
                row.AuthorizedOperations = AuthorizedOperations.OnGroup(authorizer, context, row.GroupId);
        }

        context.Respond(new DescribeGroupsResponse { Groups = [.. rows] });
    }
}
