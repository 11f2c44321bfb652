using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>ConsumerGroupDescribe (key 69), versions 0-1.</summary>
/// <remarks>
/// Describes groups that use the consumer protocol (KIP-848). Other groups get an error, and clients fall back to
/// DescribeGroups. v1 adds each member's protocol (KIP-1099). Divergences from Kafka: none.
/// </remarks>
internal sealed class ConsumerGroupDescribeHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : RequestHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>
{
    protected override void Handle(RequestContext context, ConsumerGroupDescribeRequest request)
    {
        var groups = request.GroupIds;
        var fanOut = new GroupFanOut<ConsumerGroupDescribeResponse.DescribedGroup>(
            coordinator,
            context,
            groups.Count,
            rows => Respond(context, request, rows)
        );
        for (var i = 0; i < groups.Count; i++)
        {
            var groupId = groups[i];
            if (authorizer.AllowsGroup(context, AclOperation.Describe, groupId))
                fanOut.AddCall(
                    i,
                    groupId,
                    (machine, caller) => machine.DecideConsumerDescribe(caller, groupId),
                    error => Failed(groupId, error)
                );
            else
                fanOut.SetResult(i, Failed(groupId, ErrorCode.GroupAuthorizationFailed));
        }

        fanOut.Start();
    }

    protected override ConsumerGroupDescribeResponse BuildErrorResponse(
        RequestContext context,
        ConsumerGroupDescribeRequest request,
        ErrorCode error
    ) => new() { Groups = [.. request.GroupIds.Select(group => Failed(group, error))] };

    private static ConsumerGroupDescribeResponse.DescribedGroup Failed(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = error };

    private void Respond(
        RequestContext context,
        ConsumerGroupDescribeRequest request,
        ConsumerGroupDescribeResponse.DescribedGroup[] rows
    )
    {
        foreach (var row in rows)
        {
            context.RecordError(row.ErrorCode);
            if (row.ErrorCode == ErrorCode.None && !MayDescribeAllTopics(context, row))
                HideTopics(row);
            if (request.IncludeAuthorizedOperations && row.ErrorCode == ErrorCode.None)
                row.AuthorizedOperations = AuthorizedOperations.OnGroup(authorizer, context, row.GroupId);
        }

        context.Respond(new ConsumerGroupDescribeResponse { Groups = [.. rows] });
    }

    /// <summary>As in Kafka, hides a group's members if it uses a topic that the client may not describe.</summary>
    private static void HideTopics(ConsumerGroupDescribeResponse.DescribedGroup row)
    {
        row.ErrorCode = ErrorCode.TopicAuthorizationFailed;
        row.ErrorMessage = "The described group uses topics that the client is not authorized to describe.";
        row.Members = [];
    }

    private bool MayDescribeAllTopics(RequestContext context, ConsumerGroupDescribeResponse.DescribedGroup row) =>
        row
            .Members.SelectMany(static member =>
                member
                    .SubscribedTopicNames.Concat(
                        member.Assignment.TopicPartitions.Select(static topic => topic.TopicName)
                    )
                    .Concat(member.TargetAssignment.TopicPartitions.Select(static topic => topic.TopicName))
            )
            .Distinct(StringComparer.Ordinal)
            .All(topic => authorizer.AllowsTopic(context, AclOperation.Describe, topic));
}
