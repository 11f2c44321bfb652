using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>ElectLeaders (key 43), versions 0-2.</summary>
/// <remarks>
/// A preferred election transfers leadership to the first assigned replica, and responds when the transfer succeeds or
/// fails. An unclean election recovers a partition from the best surviving log (ADR 0013). v1 adds the election type;
/// v2 is flexible. Divergences from Kafka: an unclean election runs only if no majority can elect a leader.
/// </remarks>
internal sealed class ElectLeadersHandler(
    IAuthorizer authorizer,
    Leadership leadership,
    MetadataWriter writer,
    ILeadershipTransfers leadershipTransfers,
    UncleanElections uncleanElections,
    TimeProvider time,
    ILogger logger
) : AsyncRequestHandler<ElectLeadersRequest, ElectLeadersResponse>(logger)
{
    protected override async Task<ElectLeadersResponse> ProcessAsync(
        RequestContext context,
        ElectLeadersRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var type = (ElectionType)request.ElectionType;
        if (!Enum.IsDefined(type))
            return BuildErrorResponse(context, request, ErrorCode.InvalidRequest);
        ImmutableArray<(string Topic, int Partition)>? requested = request.TopicPartitions is { } topics
            ? [.. topics.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Topic, partition)))]
            : null;
        var results =
            type == ElectionType.Unclean
                ? await uncleanElections.ElectAsync(
                    new(requested, RequestTimeout.Of(request.TimeoutMs))
                    {
                        IsForced = request.IsForced,
                        IsInternalOnly = request.IsInternalOnly,
                    }
                )
                : await writer.DecideAsync(
                    machine => machine.DecideElectLeaders(requested, group => LeaderOf(machine.Image, group)),
                    request.TimeoutMs
                );
        var outcomes = await TransferAsync(results, RequestTimeout.Of(request.TimeoutMs));

        var response = new ElectLeadersResponse();
        foreach (var result in results)
        {
            var rows =
                response.ReplicaElectionResults.Count > 0 && response.ReplicaElectionResults[^1].Topic == result.Topic
                    ? response.ReplicaElectionResults[^1]
                    : Add(response, result.Topic);
            var row = result.Transfer is { } transfer
                ? RowOf(result.Partition, outcomes[transfer.Group])
                : Row(result.Partition, result.Error, result.Message);
            context.RecordError(row.ErrorCode);
            rows.PartitionResult.Add(row);
        }

        return response;
    }

    protected override ElectLeadersResponse BuildErrorResponse(
        RequestContext context,
        ElectLeadersRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        var response = new ElectLeadersResponse { ErrorCode = context.Version >= 1 ? error : ErrorCode.None };
        foreach (var topic in request.TopicPartitions ?? [])
        {
            var rows = Add(response, topic.Topic);
            foreach (var partition in topic.Partitions)
                rows.PartitionResult.Add(RowOf(partition, error));
        }

        return response;
    }

    private static ElectLeadersResponse.ReplicaElectionResult Add(ElectLeadersResponse response, string topic)
    {
        var rows = new ElectLeadersResponse.ReplicaElectionResult { Topic = topic };
        response.ReplicaElectionResults.Add(rows);
        return rows;
    }

    private static ElectLeadersResponse.PartitionResult RowOf(int partition, ErrorCode error) =>
        Row(partition, error, KafkaErrorMessages.Of(error));

    private static ElectLeadersResponse.PartitionResult Row(int partition, ErrorCode error, string? message) =>
        new()
        {
            PartitionId = partition,
            ErrorCode = error,
            ErrorMessage = message,
        };

    private (NodeId Leader, Term Epoch) LeaderOf(MetadataImage image, RaftGroupId group)
    {
        var known = leadership.Of(image, group);
        return (known.Leader, known.Epoch);
    }

    private async Task<IReadOnlyDictionary<RaftGroupId, ErrorCode>> TransferAsync(
        ImmutableArray<ElectionResult> results,
        TimeSpan timeout
    )
    {
        var transfers = results
            .Where(static result => result.Transfer is not null)
            .Select(static result => result.Transfer!)
            .DistinctBy(static transfer => transfer.Group)
            .ToList();
        if (transfers.Count == 0)
            return ImmutableDictionary<RaftGroupId, ErrorCode>.Empty;
        return await leadershipTransfers.TransferAsync(transfers, CancellationToken.None).WaitAsync(timeout, time);
    }
}
