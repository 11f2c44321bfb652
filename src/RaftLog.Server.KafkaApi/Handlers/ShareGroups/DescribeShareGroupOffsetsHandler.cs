using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.Messages.DescribeShareGroupOffsetsResponse;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>DescribeShareGroupOffsets (key 90), versions 0-1.</summary>
/// <remarks>v1 adds the lag (KIP-1226). Divergences from Kafka: a partition without a leader has an error.</remarks>
internal sealed class DescribeShareGroupOffsetsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator groups,
    ShareStateService shares,
    ILogger logger
) : AsyncRequestHandler<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(logger)
{
    private const int ConcurrentGroupsMax = 32;

    protected override async Task<DescribeShareGroupOffsetsResponse> ProcessAsync(
        RequestContext context,
        DescribeShareGroupOffsetsRequest request
    )
    {
        var response = new DescribeShareGroupOffsetsResponse();
        foreach (var chunk in request.Groups.DistinctBy(static group => group.GroupId).Chunk(ConcurrentGroupsMax))
            response.Groups.AddRange(
                await Task.WhenAll(chunk.Select(group => DescribeAsync(context, group, request.IncludeDetails)))
            );
        response.Groups.ForEach(group => context.RecordError(group.ErrorCode));
        return response;
    }

    protected override DescribeShareGroupOffsetsResponse BuildErrorResponse(
        RequestContext context,
        DescribeShareGroupOffsetsRequest request,
        ErrorCode error
    ) =>
        new() { Groups = request.Groups.ConvertAll(group => new Group { GroupId = group.GroupId, ErrorCode = error }) };

    private async Task<Group> DescribeAsync(
        RequestContext context,
        DescribeShareGroupOffsetsRequest.Group requested,
        bool includesDetails
    )
    {
        var id = requested.GroupId;
        if (shares.CheckAccess(authorizer, context, AclOperation.Describe, id) is { IsOk: false } denial)
            return new()
            {
                GroupId = id,
                ErrorCode = denial.Error,
                ErrorMessage = denial.Message,
            };

        // As in Kafka, an unknown group has no offsets, and is not an error.
        var view = await groups.DecideAsync(id, (machine, caller) => machine.DecideView(caller, id));
        if (view.Error is not (ErrorCode.None or ErrorCode.GroupIdNotFound))
            return new() { GroupId = id, ErrorCode = view.Error };

        var image = cluster.Image;
        var topics = requested.Topics?.ConvertAll(topic => RequestedRows(context, image, topic))
            ?? AllRows(context, image, view.Topics.Keys);
        var rows = topics
            .SelectMany(static topic =>
                topic.Partitions.Select(
                    (row, i) =>
                        (Id: new RaftGroupId(topic.TopicId, row.PartitionIndex), List: topic.Partitions, Index: i)
                )
            )
            .Where(row => view.Topics.ContainsKey(row.Id.TopicId) && image.TryGetPartition(row.Id, out _))
            .ToLookup(static row => row.Id);
        foreach (
            var (repeats, state) in rows.Zip(await shares.DescribeAsync(id, view, rows.Select(static row => row.Key)))
        )
        {
            if (!includesDetails)
                state.Details = new();
            foreach (var row in repeats)
                row.List[row.Index] = state;
        }

        return new() { GroupId = id, Topics = topics };
    }

    private Topic RequestedRows(
        RequestContext context,
        MetadataImage image,
        DescribeShareGroupOffsetsRequest.Topic requested
    )
    {
        var isAllowed = authorizer.AllowsTopic(context, AclOperation.Describe, requested.TopicName);
        return new()
        {
            TopicName = requested.TopicName,
            TopicId = isAllowed && image.TryGetTopic(requested.TopicName, out var topic) ? topic.Id : Guid.Empty,
            Partitions = requested.Partitions.ConvertAll(index =>
                ShareCalls.RowOf(index, isAllowed ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed)
            ),
        };
    }

    private List<Topic> AllRows(RequestContext context, MetadataImage image, IEnumerable<Guid> topicIds) =>
        [
            .. topicIds
                .Select(id => image.TopicsById.GetValueOrDefault(id))
                .OfType<TopicImage>()
                .Where(topic => authorizer.AllowsTopic(context, AclOperation.Describe, topic.Name, OnDenial.Omit))
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal)
                .Select(static topic => new Topic
                {
                    TopicName = topic.Name,
                    TopicId = topic.Id,
                    Partitions = [.. topic.Partitions.Select(static p => ShareCalls.RowOf(p.Index))],
                }),
        ];
}
