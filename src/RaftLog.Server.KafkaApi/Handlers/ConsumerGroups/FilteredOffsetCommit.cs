using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>
/// Splits an offset commit: rejects unknown and unauthorized partitions, and keeps the rest for the coordinator.
/// </summary>
internal sealed class FilteredOffsetCommit
{
    private readonly OffsetCommitRequest _request;
    private readonly List<ErrorCode> _outcomes = [];

    internal FilteredOffsetCommit(
        IAuthorizer authorizer,
        IClusterMetadata cluster,
        RequestContext context,
        OffsetCommitRequest request,
        bool hasTopicIds
    )
    {
        _request = request;
        Accepted = new OffsetCommitRequest
        {
            GroupId = request.GroupId,
            GenerationIdOrMemberEpoch = request.GenerationIdOrMemberEpoch,
            MemberId = request.MemberId,
            GroupInstanceId = request.GroupInstanceId,
            RetentionTimeMs = request.RetentionTimeMs,
        };
        foreach (var topic in request.Topics)
        {
            var error = Find(authorizer, cluster, context, topic, hasTopicIds, out var found);
            var rows = new OffsetCommitRequest.Topic
            {
                Name = found?.Name ?? topic.Name,
                TopicId = found?.Id ?? topic.TopicId,
            };
            foreach (var partition in topic.Partitions)
            {
                // found is not null when error is None.
                var outcome =
                    error == ErrorCode.None && (uint)partition.PartitionIndex >= (uint)found!.Partitions.Length
                        ? ErrorCode.UnknownTopicOrPartition
                        : error;
                _outcomes.Add(outcome);
                if (outcome == ErrorCode.None)
                    rows.Partitions.Add(partition);
            }

            if (rows.Partitions.Count > 0)
                Accepted.Topics.Add(rows);
        }
    }

    /// <summary>The part of the request for the coordinator, with both topic names and ids filled in.</summary>
    internal OffsetCommitRequest Accepted { get; }

    internal static OffsetCommitResponse ErrorResponse(OffsetCommitRequest request, ErrorCode error) =>
        ResponseTo(request, _ => error);

    /// <summary>Merges the local rejections with the coordinator's results, in request order.</summary>
    internal OffsetCommitResponse Merge(OffsetCommitResponse? decided)
    {
        using var rest = (decided?.Topics ?? []).SelectMany(static topic => topic.Partitions).GetEnumerator();
        return ResponseTo(_request, index =>
            _outcomes[index] == ErrorCode.None && rest.MoveNext() ? rest.Current.ErrorCode : _outcomes[index]
        );
    }

    private static OffsetCommitResponse ResponseTo(OffsetCommitRequest request, Func<int, ErrorCode> outcomeAt)
    {
        var response = new OffsetCommitResponse();
        var index = 0;
        foreach (var topic in request.Topics)
        {
            var rows = new OffsetCommitResponse.Topic { Name = topic.Name, TopicId = topic.TopicId };
            foreach (var partition in topic.Partitions)
                rows.Partitions.Add(
                    new OffsetCommitResponse.Partition
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = outcomeAt(index++),
                    }
                );
            response.Topics.Add(rows);
        }

        return response;
    }

    /// <summary>True if a restore has succeeded this topic, and has therefore removed its groups' members.</summary>
    private static bool IsReplaced(MetadataImage image, Guid topicId) =>
        image.TopicsById.Values.Any(topic => topic.Branches.GetValueOrDefault(0)?.Knows(topicId) == true);

    private static ErrorCode Find(
        IAuthorizer authorizer,
        IClusterMetadata cluster,
        RequestContext context,
        OffsetCommitRequest.Topic requested,
        bool byId,
        out TopicImage? topic
    )
    {
        var image = cluster.Image;
        var isKnown = byId
            ? image.TryGetTopic(requested.TopicId, out topic)
            : image.TryGetTopic(requested.Name, out topic);

        // Java's client would repeat a commit with the id of a replaced topic until its timeout.
        if (!isKnown && byId)
            return IsReplaced(image, requested.TopicId) ? ErrorCode.UnknownMemberId : ErrorCode.UnknownTopicId;
        if (!authorizer.AllowsTopic(context, AclOperation.Read, topic?.Name ?? requested.Name))
            return ErrorCode.TopicAuthorizationFailed;
        return isKnown ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition;
    }
}
