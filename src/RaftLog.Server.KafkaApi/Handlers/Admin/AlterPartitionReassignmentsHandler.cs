using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>AlterPartitionReassignments (key 45), versions 0-1.</summary>
/// <remarks>
/// KIP-455: a null replica list cancels a reassignment. Success means that the reassignment is accepted; the partition
/// leader executes it, and ListPartitionReassignments lists the reassignment until it completes. v1 can forbid changing
/// the replication factor (KIP-860). Divergences from Kafka: a reassignment that is cancelled after it has started
/// stays listed until its new replicas are removed.
/// </remarks>
internal sealed class AlterPartitionReassignmentsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AsyncRequestHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(logger)
{
    protected override async Task<AlterPartitionReassignmentsResponse> ProcessAsync(
        RequestContext context,
        AlterPartitionReassignmentsRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        ImmutableArray<PartitionReassignment> rows =
        [
            .. request.Topics.SelectMany(static topic =>
                topic.Partitions.Select(row => new PartitionReassignment(
                    topic.Name,
                    row.PartitionIndex,
                    row.Replicas?.ToImmutableArray(),
                    row.RaftLogWitness < 0 ? null : row.RaftLogWitness
                ))
            ),
        ];
        var results = await writer.DecideAsync(
            machine => machine.DecideReassign(rows, request.AllowReplicationFactorChange),
            request.TimeoutMs
        );

        var response = new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
        };
        var next = 0;
        foreach (var topic in request.Topics)
        {
            var topicResponse = new AlterPartitionReassignmentsResponse.ReassignableTopicResponse { Name = topic.Name };
            foreach (var _ in topic.Partitions)
            {
                var result = results[next++];
                context.RecordError(result.Error);
                topicResponse.Partitions.Add(
                    new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
                    {
                        PartitionIndex = result.Partition,
                        ErrorCode = result.Error,
                        ErrorMessage = result.Message,
                    }
                );
            }

            response.Responses.Add(topicResponse);
        }

        return response;
    }

    protected override AlterPartitionReassignmentsResponse BuildErrorResponse(
        RequestContext context,
        AlterPartitionReassignmentsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            ErrorCode = error,
            ErrorMessage = KafkaErrorMessages.Of(error),
        };
    }
}
