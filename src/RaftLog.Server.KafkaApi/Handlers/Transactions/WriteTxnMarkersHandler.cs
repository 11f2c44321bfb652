using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.Messages.WriteTxnMarkersResponse;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>WriteTxnMarkers (key 27), versions 1-2.</summary>
/// <remarks>
/// Lets an operator abort a transaction in a partition, bypassing the coordinator (KIP-664). v2 adds the transaction
/// version. Divergences from Kafka: coordinators do not use this API, so a commit returns INVALID_REQUEST, and an abort
/// without an open transaction returns INVALID_TXN_STATE.
/// </remarks>
internal sealed class WriteTxnMarkersHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    TransactionService transactions,
    TimeProvider calendar,
    ILogger logger
) : AsyncRequestHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(logger)
{
    protected override async Task<WriteTxnMarkersResponse> ProcessAsync(
        RequestContext context,
        WriteTxnMarkersRequest request
    )
    {
        var isAllowed =
            authorizer.AllowsCluster(context, AclOperation.ClusterAction, OnDenial.TryAlternative)
            || authorizer.AllowsCluster(context, AclOperation.Alter);
        if (!isAllowed)
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);

        var response = ResponseOf(request, ErrorCode.None);
        foreach (var (requested, result) in request.Markers.Zip(response.Markers))
        {
            foreach (
                var (topic, row) in result.Topics.SelectMany(
                    static topic => topic.Partitions,
                    static (topic, row) => (topic.Name, row)
                )
            )
            {
                row.ErrorCode = await AbortAsync(requested, new TopicPartition(topic, row.PartitionIndex));
                context.RecordError(row.ErrorCode);
            }
        }

        return response;
    }

    protected override WriteTxnMarkersResponse BuildErrorResponse(
        RequestContext context,
        WriteTxnMarkersRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return ResponseOf(request, error);
    }

    private static WriteTxnMarkersResponse ResponseOf(WriteTxnMarkersRequest request, ErrorCode error) =>
        new()
        {
            Markers = request.Markers.ConvertAll(marker => new WritableTxnMarkerResult
            {
                ProducerId = marker.ProducerId,
                Topics = marker.Topics.ConvertAll(topic => new WritableTxnMarkerTopicResult
                {
                    Name = topic.Name,
                    Partitions = topic.PartitionIndexes.ConvertAll(index => new WritableTxnMarkerPartitionResult
                    {
                        PartitionIndex = index,
                        ErrorCode = error,
                    }),
                }),
            }),
        };

    private async Task<ErrorCode> AbortAsync(
        WriteTxnMarkersRequest.WritableTxnMarker requested,
        TopicPartition partition
    )
    {
        if (requested.TransactionResult || requested.ProducerId < 0 || requested.ProducerEpoch < 0)
            return ErrorCode.InvalidRequest;
        if (!cluster.Image.TryGetGroup(partition, out var group))
            return ErrorCode.UnknownTopicOrPartition;
        var marker = new TransactionMarker(
            ControlRecordType.Abort,
            requested.ProducerId,
            requested.ProducerEpoch,
            requested.CoordinatorEpoch,
            calendar.GetUtcNow().ToUnixTimeMilliseconds()
        );
        return await transactions.Markers.AppendAsync(group, marker, MarkerKind.Forced);
    }
}
