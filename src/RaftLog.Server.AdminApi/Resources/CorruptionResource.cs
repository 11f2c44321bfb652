using Microsoft.AspNetCore.Http;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Cluster;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>topics/{topic}/partitions/{partition}/corrupt-ranges</c> routes.</summary>
internal static class CorruptionResource
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "topics/{topic}/partitions/{partition}/corrupt-ranges",
                "listCorruptRanges",
                "Lists the corrupt ranges that a partition's leader has found",
                json.CorruptRangeList,
                ListAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/partitions/{partition}/corrupt-ranges/discard",
                "discardCorruptRanges",
                "Permanently discards corrupt ranges of which no replica has an intact copy",
                json.CorruptRangeDiscard,
                json.DiscardReceipt,
                DiscardAsync
            ),
        ];

    private static async Task<CorruptRangeList> ListAsync(ApiRequest request)
    {
        var topic = request.Topic(request.Name, ApiKey.Metadata, AclOperation.Describe);
        var (partition, leader) = Locate(request, topic);
        var response = await request.Services.Corruption.CallAsync(
            leader,
            new CorruptionRequest(partition),
            request.Aborted
        );
        return response.Error == ErrorCode.None
            ? new CorruptRangeList(leader.Value, response.Ranges)
            : throw ApiException.Of(
                response.Error,
                $"Cannot list the corrupt ranges of {topic.Name}-{partition.Partition}"
            );
    }

    private static async Task<DiscardReceipt> DiscardAsync(ApiRequest request, CorruptRangeDiscard discard)
    {
        var topic = request.Topic(request.Name, ApiKey.DeleteRecords, AclOperation.Delete);

        // As with DeleteRecords, a Delete ACL on all topics is not enough for an internal topic.
        if (topic.IsInternal)
            request.Caller.Require(
                ApiKey.DeleteRecords,
                AclOperation.Alter,
                AclResource.Cluster,
                IAuthorizer.ClusterName
            );
        if (
            discard.Ranges.Count == 0
            || discard.Ranges.Any(static range =>
                range is null || range.FirstOffset.Value < 0 || range.EndOffset.Value < range.FirstOffset.Value
            )
        )
            throw ApiException.Invalid(
                "The field ranges needs at least one range, each with 0 <= firstOffset <= endOffset. Copy them from the list of corrupt ranges."
            );
        var (partition, leader) = Locate(request, topic);
        var response = discard.DryRun
            ? await request.Services.Corruption.CallAsync(
                leader,
                new CorruptionRequest(partition, discard),
                request.Aborted
            )
            : await DiscardAndAuditAsync(request, leader, partition, discard);
        return response.Error == ErrorCode.None
            ? new DiscardReceipt(!discard.DryRun, response.Ranges)
            : throw Rejection($"{topic.Name}-{partition.Partition}", leader, discard, response);
    }

    private static (PartitionId Partition, NodeId Leader) Locate(ApiRequest request, TopicImage topic)
    {
        var index = ApiRequest.PartitionOf(topic, request.Partition);
        return (new PartitionId(topic.Id, index), Leaders.Require(request, topic, index));
    }

    /// <summary>Waits for the leader even if the caller disconnects, so that the audit log has the outcome.</summary>
    private static async Task<CorruptionResponse> DiscardAndAuditAsync(
        ApiRequest request,
        NodeId leader,
        PartitionId partition,
        CorruptRangeDiscard discard
    )
    {
        var (resource, change) = (
            $"partition {request.Name}-{partition.Partition}",
            $"discard corrupt ranges: {string.Join(", ", discard.Ranges)}"
        );
        try
        {
            var response = await request.Services.Corruption.CallAsync(
                leader,
                new CorruptionRequest(partition, discard),
                CancellationToken.None
            );
            request.Caller.Audit(ApiKey.DeleteRecords, resource, change, response.Error);
            return response;
        }
        catch (ApiException e)
        {
            request.Caller.Audit(ApiKey.DeleteRecords, resource, change, e.Code);
            throw new ApiException(e.Status, e.Code, $"The ranges may or may not have been discarded. {e.Message}");
        }
    }

    private static ApiException Rejection(
        string partition,
        NodeId leader,
        CorruptRangeDiscard discard,
        CorruptionResponse response
    )
    {
        return response.Error switch
        {
            ErrorCode.OffsetOutOfRange => Conflict(
                $"The leader of {partition} lists no corrupt range that is exactly {discard.Ranges.Except(response.Ranges.Select(OffsetRange.Of)).First()}. List the ranges again."
            ),
            ErrorCode.PolicyViolation
                when response.Ranges.SelectMany(static range => range.AwaitedBrokers).Distinct().ToList()
                    is [_, ..] awaited => Conflict(
                $"An intact copy of a range of {partition} may be on {Phrases.Brokers(awaited)}, which did not respond. Start {Phrases.Brokers(awaited)}, then list the ranges again."
            ),
            ErrorCode.PolicyViolation => Conflict(
                $"A range of {partition} is being examined or repaired from another replica. Wait, then list the ranges again."
            ),
            ErrorCode.InvalidReplicaAssignment => Conflict(
                $"A range of {partition} holds the partition's current Raft membership entry. Reassign the partition, which writes a new entry, then discard the range."
            ),
            ErrorCode.KafkaStorageError => ApiException.Of(
                response.Error,
                $"Broker {leader} could not rewrite a segment of {partition}",
                "its disk is full or failing, the segment has another corrupt range that was not named or is not lost, or the range is too short to abort the transactions that were open there. The broker log has the cause."
            ),
            _ => ApiException.Of(response.Error, $"Cannot discard the corrupt ranges of {partition}"),
        };

        ApiException Conflict(string detail) => new(StatusCodes.Status409Conflict, response.Error, detail);
    }
}
