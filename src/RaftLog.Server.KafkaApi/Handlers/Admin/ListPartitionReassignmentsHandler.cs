using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>ListPartitionReassignments (key 46), version 0.</summary>
/// <remarks>
/// Lists ongoing reassignments for all topics or the named topics. Unknown partitions and those without a reassignment
/// are omitted. Divergences from Kafka: a cancelled reassignment stays listed while it is rolled back.
/// </remarks>
internal sealed class ListPartitionReassignmentsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AsyncRequestHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(logger)
{
    protected override async Task<ListPartitionReassignmentsResponse> ProcessAsync(
        RequestContext context,
        ListPartitionReassignmentsRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Describe))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var image = await writer.DecideAsync(
            static machine => new Decision<MetadataImage>([], machine.Image),
            request.TimeoutMs
        );
        var response = new ListPartitionReassignmentsResponse();
        foreach (var (topic, partitions) in RequestedPartitions(request, image))
        {
            var topicResponse = new ListPartitionReassignmentsResponse.OngoingTopicReassignment { Name = topic.Name };
            topicResponse.Partitions.AddRange(
                partitions.Where(static partition => partition.IsReassigning).Select(RowOf)
            );
            if (topicResponse.Partitions.Count > 0)
                response.Topics.Add(topicResponse);
        }

        return response;
    }

    protected override ListPartitionReassignmentsResponse BuildErrorResponse(
        RequestContext context,
        ListPartitionReassignmentsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new ListPartitionReassignmentsResponse
        {
            ErrorCode = error,
            ErrorMessage = KafkaErrorMessages.Of(error),
        };
    }

    private static IEnumerable<(TopicImage Topic, IEnumerable<PartitionImage> Partitions)> RequestedPartitions(
        ListPartitionReassignmentsRequest request,
        MetadataImage image
    )
    {
        if (request.Topics is not { } named)
            return image.TopicsByName.Values.Select(static topic => (topic, topic.Partitions.AsEnumerable()));
        return named
            .Where(requested => image.TryGetTopic(requested.Name, out _))
            .Select(requested =>
            {
                var topic = image.TopicsByName[requested.Name];
                var known = requested.PartitionIndexes.Where(index => (uint)index < (uint)topic.Partitions.Length);
                return (topic, known.Select(index => topic.Partitions[index]));
            });
    }

    private static ListPartitionReassignmentsResponse.OngoingPartitionReassignment RowOf(PartitionImage partition) =>
        new()
        {
            PartitionIndex = partition.Index,
            Replicas = [.. partition.Replicas.Select(static node => node.Value)],
            AddingReplicas = [.. partition.Adding.Select(static node => node.Value)],
            RemovingReplicas = [.. partition.Removing.Select(static node => node.Value)],
        };
}
