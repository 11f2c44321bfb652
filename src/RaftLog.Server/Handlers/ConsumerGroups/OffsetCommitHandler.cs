using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>OffsetCommit (key 8), versions 2-10.</summary>
/// <remarks>
/// v2-4 a retention of its own; v6 leader epochs; v7 static members; v8 flexible; v10 topic ids. The group id may be empty, as for the
/// clients that once used it. Divergences from Kafka: none.
/// </remarks>
internal sealed class OffsetCommitHandler(HandlerServices services) : GroupHandler<OffsetCommitRequest, OffsetCommitResponse>(services)
{
    private const short TopicIdsFromVersion = 10;

    /// <inheritdoc/>
    protected override void Handle(RequestContext context, OffsetCommitRequest request)
    {
        if (!AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        Ask(
            context,
            request.GroupId,
            Accepted(context, request, out var outcomes),
            static (GroupMachine machine, in GroupCaller caller, OffsetCommitRequest asked, in Moment now) => machine.DecideOffsetCommit(caller, asked, now),
            answer => Merge(request, outcomes, answer),
            isNeeded: outcomes.Contains(ErrorCode.None));
    }

    /// <inheritdoc/>
    protected override OffsetCommitResponse Refuse(RequestContext context, OffsetCommitRequest request, ErrorCode error)
    {
        var outcomes = new ErrorCode[request.Topics.Sum(static topic => topic.Partitions.Count)];
        Array.Fill(outcomes, error);
        return Merge(request, outcomes, null);
    }

    /// <inheritdoc/>
    protected override ErrorCode ErrorOf(OffsetCommitResponse response) => response.Topics
        .SelectMany(static topic => topic.Partitions)
        .Select(static row => row.ErrorCode)
        .FirstOrDefault(static error => error != ErrorCode.None);

    /// <summary>The outcomes of what was refused here, and those the coordinator gave to the rest, in the order asked.</summary>
    private static OffsetCommitResponse Merge(OffsetCommitRequest request, ErrorCode[] outcomes, OffsetCommitResponse? decided)
    {
        var rest = decided?.Topics.SelectMany(static topic => topic.Partitions).GetEnumerator();
        var response = new OffsetCommitResponse();
        var place = 0;
        foreach (var topic in request.Topics)
        {
            var rows = new OffsetCommitResponse.Topic { Name = topic.Name, TopicId = topic.TopicId };
            foreach (var partition in topic.Partitions)
            {
                var outcome = outcomes[place++];
                if (outcome == ErrorCode.None && rest is not null && rest.MoveNext()) outcome = rest.Current.ErrorCode;
                rows.Partitions.Add(new OffsetCommitResponse.Partition { PartitionIndex = partition.PartitionIndex, ErrorCode = outcome });
            }

            response.Topics.Add(rows);
        }

        return response;
    }

    /// <summary>The part of the request that the coordinator decides about; the outcomes of the others, partition by partition.</summary>
    private OffsetCommitRequest Accepted(RequestContext context, OffsetCommitRequest request, out ErrorCode[] outcomes)
    {
        var image = Services.Cluster.Image;
        var errors = new List<ErrorCode>();
        var accepted = new OffsetCommitRequest
        {
            GroupId = request.GroupId,
            GenerationIdOrMemberEpoch = request.GenerationIdOrMemberEpoch,
            MemberId = request.MemberId,
            GroupInstanceId = request.GroupInstanceId,
            RetentionTimeMs = request.RetentionTimeMs,
        };
        foreach (var topic in request.Topics)
        {
            var error = Find(context, image, topic, out var found);
            var rows = new OffsetCommitRequest.Topic { Name = found?.Name ?? topic.Name, TopicId = found?.Id ?? topic.TopicId };
            foreach (var partition in topic.Partitions)
            {
                var outcome = error == ErrorCode.None && (uint)partition.PartitionIndex >= (uint)found!.Partitions.Length // no error, so found
                    ? ErrorCode.UnknownTopicOrPartition
                    : error;
                errors.Add(outcome);
                if (outcome == ErrorCode.None) rows.Partitions.Add(partition);
            }

            if (rows.Partitions.Count > 0) accepted.Topics.Add(rows);
        }

        outcomes = [.. errors];
        return accepted;
    }

    private ErrorCode Find(RequestContext context, MetadataImage image, OffsetCommitRequest.Topic asked, out TopicImage? topic)
    {
        var isKnown = context.Version >= TopicIdsFromVersion
            ? image.TryGetTopic(asked.TopicId, out topic)
            : image.TryGetTopic(asked.Name, out topic);
        if (!isKnown && context.Version >= TopicIdsFromVersion) return ErrorCode.UnknownTopicId;
        if (!AllowsTopic(context, AclOperation.Read, topic?.Name ?? asked.Name)) return ErrorCode.TopicAuthorizationFailed;
        return isKnown ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition;
    }
}
