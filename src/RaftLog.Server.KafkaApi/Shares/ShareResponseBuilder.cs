using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Shares;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>Builds the response to a <see cref="ShareRequest"/>, with hints to new leaders (KIP-951).</summary>
internal sealed class ShareResponseBuilder(Leadership leadership, RequestContext context, ShareRequest request)
{
    private readonly Dictionary<int, LeaderHint> _leaders = [];

    internal IWireMessage Build(ShareResult result, int lockMs)
    {
        context.RecordError(result.Error);
        if (!result.IsOk)
            request.Partitions.Clear();
        return request.Fetch is null ? BuildAcknowledge(result, lockMs) : BuildFetch(result, lockMs);
    }

    private ShareFetchResponse BuildFetch(ShareResult result, int lockMs)
    {
        var response = new ShareFetchResponse
        {
            ErrorCode = result.Error,
            ErrorMessage = result.Message,
            AcquisitionLockTimeoutMs = lockMs,
        };
        foreach (
            var topic in request.Partitions.GroupBy(
                static row => row.Key.TopicId,
                row => FetchRowOf(row.Key, row.Value)
            )
        )
            response.Responses.Add(new() { TopicId = topic.Key, Partitions = [.. topic] });
        foreach (var (id, (_, endpoint, rack)) in _leaders)
            response.NodeEndpoints.Add(
                new()
                {
                    NodeId = id,
                    Host = endpoint.Host,
                    Port = endpoint.Port,
                    Rack = rack,
                }
            );
        return response;
    }

    private ShareAcknowledgeResponse BuildAcknowledge(ShareResult result, int lockMs)
    {
        var response = new ShareAcknowledgeResponse { AcquisitionLockTimeoutMs = lockMs };
        (response.ErrorCode, response.ErrorMessage) = result;
        foreach (var (id, row) in request.Partitions)
        {
            var data = new ShareAcknowledgeResponse.PartitionData { PartitionIndex = id.Partition };
            (data.ErrorCode, data.ErrorMessage) = row.AcknowledgeResult;
            (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = LeaderOf(id, row);
            context.RecordError(data.ErrorCode);
            if (response.Responses.LastOrDefault()?.TopicId != id.TopicId)
                response.Responses.Add(new() { TopicId = id.TopicId });
            response.Responses[^1].Partitions.Add(data);
        }

        foreach (var (id, hint) in _leaders)
            response.NodeEndpoints.Add(
                new()
                {
                    NodeId = id,
                    Host = hint.Endpoint.Host,
                    Port = hint.Endpoint.Port,
                    Rack = hint.Rack,
                }
            );
        return response;
    }

    private ShareFetchResponse.PartitionData FetchRowOf(TopicIdPartition id, SharePartitionRow row)
    {
        var data = new ShareFetchResponse.PartitionData { PartitionIndex = id.Partition, Records = WireRecords.Empty };
        (data.ErrorCode, data.ErrorMessage) = row.FetchResult;
        (data.AcknowledgeErrorCode, data.AcknowledgeErrorMessage) = row.AcknowledgeResult;
        (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = LeaderOf(id, row);
        context.RecordError(data.ErrorCode);
        context.RecordError(data.AcknowledgeErrorCode);
        if (row.Records is not { } records)
            return data;

        data.Records = new WireRecords(new BatchRecords(records.Batches, records.Bytes));
        foreach (var range in records.Ranges)
        {
            if (
                data.AcquiredRecords is [.., var last]
                && (last.LastOffset + 1, last.DeliveryCount) == (range.First.Value, range.DeliveryCount)
            )
                last.LastOffset += range.Count;
            else
                data.AcquiredRecords.Add(
                    new()
                    {
                        FirstOffset = range.First.Value,
                        LastOffset = range.End.Value - 1,
                        DeliveryCount = range.DeliveryCount,
                    }
                );
        }

        return data;
    }

    /// <summary>As in Kafka, the leader is 0 in a row that needs no hint, and -1 if it is unknown.</summary>
    private (int Id, int Epoch) LeaderOf(TopicIdPartition id, SharePartitionRow row)
    {
        if (!row.NeedsLeaderHint)
            return (0, 0);
        if (leadership.FindHint(new RaftGroupId(id.TopicId, id.Partition), context.Client.Listener) is not { } hint)
            return (-1, -1);
        _leaders[hint.Known.Leader.Value] = hint;
        return (hint.Known.Leader.Value, hint.Known.Epoch.Value);
    }
}
