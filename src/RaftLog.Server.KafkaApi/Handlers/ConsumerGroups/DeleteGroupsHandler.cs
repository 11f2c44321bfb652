using Microsoft.Extensions.Logging;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>DeleteGroups (key 42), versions 0-2.</summary>
/// <remarks>A group with members fails with NON_EMPTY_GROUP. Divergences from Kafka: none.</remarks>
internal sealed class DeleteGroupsHandler(
    IAuthorizer authorizer,
    GroupCoordinator coordinator,
    ShareStateService shares,
    ILogger logger
) : AsyncRequestHandler<DeleteGroupsRequest, DeleteGroupsResponse>(logger)
{
    protected override async Task<DeleteGroupsResponse> ProcessAsync(
        RequestContext context,
        DeleteGroupsRequest request
    )
    {
        // A group that is named twice is deleted once.
        List<string> groups = [.. request.GroupsNames.Distinct(StringComparer.Ordinal)];
        var decided = new TaskCompletionSource<object[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        var fanOut = new GroupFanOut<object>(coordinator, context, groups.Count, decided.SetResult);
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
        var response = new DeleteGroupsResponse();
        foreach (var (groupId, row) in groups.Zip(await decided.Task))
        {
            response.Results.Add(
                row is ShareGroupView share
                    ? new() { GroupId = groupId, ErrorCode = (await shares.DeleteAsync(groupId, share)).Error }
                    : (DeleteGroupsResponse.DeletableGroupResult)row
            );
            context.RecordError(response.Results[^1].ErrorCode);
        }

        return response;
    }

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
