using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>DescribeProducers (key 61), version 0.</summary>
/// <remarks>
/// Returns the idempotent producers that the partition leader tracks, and the first offsets of their open transactions
/// (KIP-664). Divergences from Kafka: none.
/// </remarks>
internal sealed class DescribeProducersHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    ILogger logger
) : AsyncRequestHandler<DescribeProducersRequest, DescribeProducersResponse>(logger)
{
    protected override async Task<DescribeProducersResponse> ProcessAsync(
        RequestContext context,
        DescribeProducersRequest request
    )
    {
        var response = new DescribeProducersResponse();
        foreach (var topic in request.Topics)
        {
            var rows = new DescribeProducersResponse.TopicResponse { Name = topic.Name };
            foreach (var partition in topic.PartitionIndexes)
            {
                var row = await DescribeAsync(context, topic.Name, partition);
                context.RecordError(row.ErrorCode);
                rows.Partitions.Add(row);
            }

            response.Topics.Add(rows);
        }

        return response;
    }

    protected override DescribeProducersResponse BuildErrorResponse(
        RequestContext context,
        DescribeProducersRequest request,
        ErrorCode error
    )
    {
        var response = new DescribeProducersResponse();
        foreach (var topic in request.Topics)
        {
            var rows = new DescribeProducersResponse.TopicResponse { Name = topic.Name };
            foreach (var partition in topic.PartitionIndexes)
                rows.Partitions.Add(Failed(partition, error));
            response.Topics.Add(rows);
        }

        return response;
    }

    private static DescribeProducersResponse.PartitionResponse Failed(int partition, ErrorCode error) =>
        new()
        {
            PartitionIndex = partition,
            ErrorCode = error,
            ErrorMessage = error.DefaultMessage(),
        };

    private async Task<DescribeProducersResponse.PartitionResponse> DescribeAsync(
        RequestContext context,
        string name,
        int index
    )
    {
        var error = Find(context, name, index, out var partition);
        if (error != ErrorCode.None)
            return Failed(index, error);
        var row = new DescribeProducersResponse.PartitionResponse { PartitionIndex = index };
        // partition is not null: its lookup returned no error.
        foreach (var producer in await partition!.DescribeProducersAsync())
        {
            row.ActiveProducers.Add(
                new DescribeProducersResponse.ProducerState
                {
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.ProducerEpoch,
                    LastSequence = producer.LastSequence,
                    LastTimestamp = producer.LastTimestampMs,
                    CoordinatorEpoch = producer.CoordinatorEpoch,
                    CurrentTxnStartOffset = producer.TransactionFirstOffset?.Value ?? -1,
                }
            );
        }

        return row;
    }

    private ErrorCode Find(RequestContext context, string name, int index, out Partition? partition)
    {
        partition = null;
        if (!authorizer.AllowsTopic(context, AclOperation.Read, name))
            return ErrorCode.TopicAuthorizationFailed;
        if (!cluster.Image.TryGetTopic(name, out var topic) || (uint)index >= (uint)topic.Partitions.Length)
            return ErrorCode.UnknownTopicOrPartition;
        if (!partitions.TryGet(topic.GroupOf(index), out partition))
            return ErrorCode.NotLeaderOrFollower;
        return Leadership.CheckLeader(partition.Status);
    }
}
