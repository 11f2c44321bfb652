using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>DeleteShareGroupOffsets (key 92), version 0.</summary>
/// <remarks>Divergences from Kafka: all partitions of the topics need a leader.</remarks>
internal sealed class DeleteShareGroupOffsetsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator groups,
    ShareStateService shares,
    ILogger logger
) : AsyncRequestHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(logger)
{
    protected override async Task<DeleteShareGroupOffsetsResponse> ProcessAsync(
        RequestContext context,
        DeleteShareGroupOffsetsRequest request
    )
    {
        var response = await DeleteAsync(
            context,
            request.GroupId,
            request.Topics.Select(static topic => topic.TopicName).Distinct()
        );
        context.RecordError(response.ErrorCode);
        response.Responses.ForEach(row => context.RecordError(row.ErrorCode));
        return response;
    }

    protected override DeleteShareGroupOffsetsResponse BuildErrorResponse(
        RequestContext context,
        DeleteShareGroupOffsetsRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };

    private async Task<DeleteShareGroupOffsetsResponse> DeleteAsync(
        RequestContext context,
        string id,
        IEnumerable<string> topics
    )
    {
        if (shares.CheckAccess(authorizer, context, AclOperation.Delete, id) is { IsOk: false } denial)
            return new() { ErrorCode = denial.Error, ErrorMessage = denial.Message };
        if (id.Length == 0)
            return new() { ErrorCode = ErrorCode.InvalidGroupId };

        var response = new DeleteShareGroupOffsetsResponse();
        var view = await groups.DecideAsync(id, (machine, caller) =>
            machine.DecideView(caller, id, requiresEmpty: true)
        );
        HashSet<Guid> deleted = [];
        foreach (var name in topics)
        {
            var row = new DeleteShareGroupOffsetsResponse.Topic { TopicName = name };
            if (!authorizer.AllowsTopic(context, AclOperation.Read, name))
                row.ErrorCode = ErrorCode.TopicAuthorizationFailed;
            else if (cluster.Image.TryGetTopic(name, out var topic) && view.Topics.ContainsKey(topic.Id))
                deleted.Add(row.TopicId = topic.Id);
            else
                (row.ErrorCode, row.ErrorMessage) = (
                    ErrorCode.UnknownTopicOrPartition,
                    "The group has no offsets in this topic."
                );
            response.Responses.Add(row);
        }

        // A client that may read none of the topics learns nothing about the group.
        if (response.Responses.TrueForAll(static row => row.ErrorCode == ErrorCode.TopicAuthorizationFailed))
            return response;
        var (error, message) = await shares.DeleteAsync(id, view, deleted);
        return error == ErrorCode.None ? response : new() { ErrorCode = error, ErrorMessage = message };
    }
}
