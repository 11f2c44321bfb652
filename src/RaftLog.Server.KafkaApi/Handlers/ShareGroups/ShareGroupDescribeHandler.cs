using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.Messages.ShareGroupDescribeResponse;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>ShareGroupDescribe (key 77), version 1.</summary>
/// <remarks>Divergences from Kafka: none.</remarks>
internal sealed class ShareGroupDescribeHandler(
    IAuthorizer authorizer,
    GroupCoordinator coordinator,
    ShareStateService shares
) : RequestHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>
{
    protected override void Handle(RequestContext context, ShareGroupDescribeRequest request)
    {
        List<string> groups = [.. request.GroupIds.Distinct()];
        var fanOut = new GroupFanOut<DescribedGroup>(coordinator, context, groups.Count, rows =>
            context.Respond(
                new ShareGroupDescribeResponse { Groups = [.. rows.Select(row => Authorize(context, request, row))] }
            )
        );
        foreach (var (i, id) in groups.Index())
        {
            if (shares.CheckAccess(authorizer, context, AclOperation.Describe, id) is { IsOk: false } denial)
                fanOut.SetResult(i, Failed(id, denial.Error, denial.Message));
            else if (id.Length == 0)
                fanOut.SetResult(i, Failed(id, ErrorCode.InvalidGroupId));
            else
                fanOut.AddCall(
                    i,
                    id,
                    (machine, caller) => machine.Shares.DecideDescribe(caller, id),
                    error => Failed(id, error)
                );
        }

        fanOut.Start();
    }

    protected override ShareGroupDescribeResponse BuildErrorResponse(
        RequestContext context,
        ShareGroupDescribeRequest request,
        ErrorCode error
    ) => new() { Groups = request.GroupIds.ConvertAll(id => Failed(id, error)) };

    private static DescribedGroup Failed(string groupId, ErrorCode error, string? message = null) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = error,
            ErrorMessage = message,
        };

    private DescribedGroup Authorize(RequestContext context, ShareGroupDescribeRequest request, DescribedGroup row)
    {
        var topics = row.Members.SelectMany(static member => member.SubscribedTopicNames).Distinct();
        if (!topics.All(topic => authorizer.AllowsTopic(context, AclOperation.Describe, topic)))
            row = Failed(
                row.GroupId,
                ErrorCode.TopicAuthorizationFailed,
                "The group uses topics that the client is not authorized to describe."
            );
        if (request.IncludeAuthorizedOperations && row.ErrorCode == ErrorCode.None)
            row.AuthorizedOperations = AuthorizedOperations.OnGroup(authorizer, context, row.GroupId);
        context.RecordError(row.ErrorCode);
        return row;
    }
}
