using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Deletes consumer and share groups, and their offsets in one topic.</summary>
internal static class GroupChanges
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Delete("groups/{group}", "deleteGroup", "Deletes an empty group", DeleteAsync),
            ApiRoute.Delete(
                "groups/{group}/offsets/{topic}",
                "deleteOffsets",
                "Deletes a group's offsets in one topic",
                DeleteOffsetsAsync
            ),
        ];

    private static async Task<ChangeReceipt> DeleteAsync(ApiRequest request)
    {
        request.Caller.Require(ApiKey.DeleteGroups, AclOperation.Delete, AclResource.Group, request.Name);
        var response = await SendAsync<DeleteGroupsResponse>(
            request,
            new DeleteGroupsRequest { GroupsNames = [request.Name] },
            version: 2
        );
        var error = response.Results[0].ErrorCode;
        return ManagementSteps.ReceiptOf(error, $"Group '{request.Name}' cannot be deleted", MessageOf(error));
    }

    private static async Task<ChangeReceipt> DeleteOffsetsAsync(ApiRequest request)
    {
        request.Caller.Require(ApiKey.OffsetDelete, AclOperation.Delete, AclResource.Group, request.Name);
        var topic = request.Topic(request.SecondName, ApiKey.OffsetDelete, AclOperation.Read);
        var error = await ShareGroupQueries.DescribeAsync(request, DescribedGroup.CoordinatorOf(request)) is null
            ? await DeleteCommittedOffsetsAsync(request, topic)
            : await DeleteShareOffsetsAsync(request, topic);
        return ManagementSteps.ReceiptOf(
            error,
            $"The offsets of group '{request.Name}' cannot be deleted",
            MessageOf(error)
        );
    }

    private static async Task<ErrorCode> DeleteCommittedOffsetsAsync(ApiRequest request, TopicImage topic)
    {
        var rows = topic.Partitions.Select(static partition => new OffsetDeleteRequest.Partition
        {
            PartitionIndex = partition.Index,
        });
        var change = new OffsetDeleteRequest
        {
            GroupId = request.Name,
            Topics = [new() { Name = topic.Name, Partitions = [.. rows] }],
        };
        var response = await SendAsync<OffsetDeleteResponse>(request, change, version: 0);
        return response
            .Topics.SelectMany(static each => each.Partitions, static (_, row) => row.ErrorCode)
            .Prepend(response.ErrorCode)
            .FirstOrDefault(static code => code != ErrorCode.None);
    }

    private static async Task<ErrorCode> DeleteShareOffsetsAsync(ApiRequest request, TopicImage topic)
    {
        var change = new DeleteShareGroupOffsetsRequest
        {
            GroupId = request.Name,
            Topics = [new() { TopicName = topic.Name }],
        };
        var response = await SendAsync<DeleteShareGroupOffsetsResponse>(request, change, version: 0);
        return response is { ErrorCode: ErrorCode.None, Responses: [var row] } ? row.ErrorCode : response.ErrorCode;
    }

    private static Task<TResponse> SendAsync<TResponse>(ApiRequest request, IWireMessage change, short version)
        where TResponse : class, IKafkaMessage<TResponse> =>
        request.ChangeAsync<TResponse>(DescribedGroup.CoordinatorOf(request), change, version, $"group {request.Name}");

    private static string? MessageOf(ErrorCode error) =>
        error switch
        {
            ErrorCode.GroupIdNotFound => "the group does not exist.",
            ErrorCode.NonEmptyGroup => "the group has members. Stop its consumers first.",
            ErrorCode.GroupSubscribedToTopic => "a member subscribes to the topic. Stop that consumer first.",
            _ => null,
        };
}
