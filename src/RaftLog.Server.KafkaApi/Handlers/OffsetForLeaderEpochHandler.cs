using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>OffsetForLeaderEpoch (key 23), versions 2-4.</summary>
/// <remarks>
/// KIP-320: returns the end offset of an epoch, so that a consumer can detect truncation. The current epoch ends at the
/// log end offset, not the high watermark (KP-19). v2 adds leader-epoch fencing; v3 adds the replica id; v4 is
/// flexible. Divergences from Kafka: none.
/// </remarks>
internal sealed class OffsetForLeaderEpochHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions
) : SyncRequestHandler<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>
{
    protected override OffsetForLeaderEpochResponse Process(
        RequestContext context,
        OffsetForLeaderEpochRequest request
    ) => Build(request, (topic, partition) =>
        {
            var row = Process(context, topic, partition);
            context.RecordError(row.ErrorCode);
            return row;
        });

    protected override OffsetForLeaderEpochResponse BuildErrorResponse(
        RequestContext context,
        OffsetForLeaderEpochRequest request,
        ErrorCode error
    ) => Build(request, (_, _) => Failed(error));

    private static OffsetForLeaderEpochResponse Build(
        OffsetForLeaderEpochRequest request,
        Func<
            string,
            OffsetForLeaderEpochRequest.OffsetForLeaderPartition,
            OffsetForLeaderEpochResponse.EpochEndOffset
        > buildRow
    )
    {
        var response = new OffsetForLeaderEpochResponse();
        foreach (var topic in request.Topics)
        {
            var rows = new OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult { Topic = topic.Topic };
            foreach (var partition in topic.Partitions)
            {
                var row = buildRow(topic.Topic, partition);
                row.Partition = partition.Partition;
                rows.Partitions.Add(row);
            }

            response.Topics.Add(rows);
        }

        return response;
    }

    private static OffsetForLeaderEpochResponse.EpochEndOffset Failed(ErrorCode error) => new() { ErrorCode = error };

    private OffsetForLeaderEpochResponse.EpochEndOffset Process(
        RequestContext context,
        string topicName,
        OffsetForLeaderEpochRequest.OffsetForLeaderPartition requested
    )
    {
        if (
            !authorizer.AllowsCluster(context, AclOperation.ClusterAction, OnDenial.TryAlternative)
            && !authorizer.AllowsTopic(context, AclOperation.Describe, topicName)
        )
            return Failed(ErrorCode.TopicAuthorizationFailed);
        if (
            !cluster.Image.TryGetTopic(topicName, out var topic)
            || (uint)requested.Partition >= (uint)topic.Partitions.Length
        )
            return Failed(ErrorCode.UnknownTopicOrPartition);
        if (!partitions.TryGet(topic.GroupOf(requested.Partition), out var partition))
            return Failed(ErrorCode.NotLeaderOrFollower);
        var status = partition.Status;
        var error = Leadership.CheckEpoch(status, requested.CurrentLeaderEpoch);
        if (error == ErrorCode.None)
            error = Leadership.CheckLeader(status);
        if (error != ErrorCode.None)
            return Failed(error);
        var end = partition.EndOfEpoch(new Term(requested.LeaderEpoch));
        return new OffsetForLeaderEpochResponse.EpochEndOffset
        {
            LeaderEpoch = end.Term.Value,
            EndOffset = end.EndOffset.Value,
        };
    }
}
