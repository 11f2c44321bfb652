using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>DeleteGroups (key 42), versions 0-2.</summary>
/// <remarks>A group with members fails with NON_EMPTY_GROUP. Divergences from Kafka: none.</remarks>
internal sealed class DeleteGroupsHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : RequestHandler<DeleteGroupsRequest, DeleteGroupsResponse>
{
    /// <inheritdoc/>
    protected override void Handle(RequestContext context, DeleteGroupsRequest request)
    {
        // A group that is named twice is deleted once.
        List<string> groups = [.. request.GroupsNames.Distinct(StringComparer.Ordinal)];
        var fanOut = new GroupFanOut<DeleteGroupsResponse.DeletableGroupResult>(
            coordinator,
            context,
            groups.Count,
            rows =>
            {
                foreach (var row in rows)
                    context.RecordError(row.ErrorCode);
                context.Respond(new DeleteGroupsResponse { Results = [.. rows] });
            }
        );
        for (var i = 0; i < groups.Count; i++)
        {
            var groupId = groups[i];
            if (authorizer.AllowsGroup(context, AclOperation.Delete, groupId))
                fanOut.AddCall(
                    i,
                    groupId,
                    (machine, caller) => machine.DecideDelete(caller, groupId),
                    error => Failed(groupId, error)
                );
            else
                fanOut.SetResult(i, Failed(groupId, ErrorCode.GroupAuthorizationFailed));
        }

        fanOut.Start();
    }

    /// <inheritdoc/>
    protected override DeleteGroupsResponse BuildErrorResponse(
        RequestContext context,
        DeleteGroupsRequest request,
        ErrorCode error
    ) =>
        new()
        {
            Results = [.. request.GroupsNames.Distinct(StringComparer.Ordinal).Select(group => Failed(group, error))],
        };

    private static DeleteGroupsResponse.DeletableGroupResult Failed(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = error };
}
