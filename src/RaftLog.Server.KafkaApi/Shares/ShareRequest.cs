using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Shares;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>A ShareFetch or ShareAcknowledge request, and its results by partition.</summary>
internal sealed class ShareRequest
{
    internal ShareRequest(ShareFetchRequest request)
    {
        (GroupId, MemberId, Epoch, Fetch) = (
            request.GroupId ?? "",
            request.MemberId ?? "",
            request.ShareSessionEpoch,
            request
        );
        Forgotten = PartitionSet.Of(
            request.ForgottenTopicsData.SelectMany(
                static topic => topic.Partitions,
                static (topic, index) => new TopicIdPartition(topic.TopicId, index)
            )
        );
        foreach (
            var (topicId, row) in request.Topics.SelectMany(static t => t.Partitions, static (t, p) => (t.TopicId, p))
        )
        {
            var partition = RowOf(new(topicId, row.PartitionIndex));
            foreach (var batch in row.AcknowledgementBatches)
                partition.Add(
                    batch.FirstOffset,
                    batch.LastOffset,
                    batch.AcknowledgeTypes,
                    new()
                    {
                        DelayMs = batch.ReleaseDelayMs,
                        IsUntried = batch.IsUntried,
                        Reason = batch.FailureReason,
                    },
                    request.IsRenewAck
                );
        }
    }

    internal ShareRequest(ShareAcknowledgeRequest request)
    {
        (GroupId, MemberId, Epoch) = (request.GroupId ?? "", request.MemberId ?? "", request.ShareSessionEpoch);
        foreach (
            var (topicId, row) in request.Topics.SelectMany(static t => t.Partitions, static (t, p) => (t.TopicId, p))
        )
        {
            var partition = RowOf(new(topicId, row.PartitionIndex));
            row.AcknowledgementBatches.ForEach(b =>
                partition.Add(
                    b.FirstOffset,
                    b.LastOffset,
                    b.AcknowledgeTypes,
                    new()
                    {
                        DelayMs = b.ReleaseDelayMs,
                        IsUntried = b.IsUntried,
                        Reason = b.FailureReason,
                    },
                    request.IsRenewAck
                )
            );
        }
    }

    internal string GroupId { get; }

    internal string MemberId { get; }

    internal int Epoch { get; }

    /// <summary>Null for ShareAcknowledge.</summary>
    internal ShareFetchRequest? Fetch { get; }

    internal PartitionSet Forgotten { get; } = PartitionSet.Empty;

    /// <summary>
    /// The partitions of the response: those in the request, and later those with records or an error.
    /// </summary>
    internal SortedDictionary<TopicIdPartition, SharePartitionRow> Partitions { get; } = [];

    internal SharePartitionRow RowOf(TopicIdPartition id) =>
        Partitions.TryGetValue(id, out var row) ? row : Partitions[id] = new SharePartitionRow();

    /// <summary>Validates the fields that concern the whole request.</summary>
    internal ShareResult Check()
    {
        if (GroupId.Length == 0)
            return new(ErrorCode.InvalidRequest, "GroupId can't be empty.");
        if (!ShareGroups.IsValidMemberId(MemberId))
            return new(ErrorCode.InvalidRequest, ShareGroups.InvalidMemberIdMessage);
        if (Epoch == ShareSessionCache.OpenEpoch && Fetch is null)
            return new(ErrorCode.InvalidShareSessionEpoch, "Only ShareFetch can open a share session.");
        if (Epoch == ShareSessionCache.OpenEpoch && Partitions.Values.Any(static row => row.HasAcknowledgements))
            return new(ErrorCode.InvalidRequest, "A request that opens a share session must not acknowledge records.");
        return Fetch switch
        {
            { ShareAcquireMode: not (0 or 1) } => new(
                ErrorCode.InvalidRequest,
                $"ShareAcquireMode is {Fetch.ShareAcquireMode}, but must be 0 or 1."
            ),
            { IsRenewAck: true } and not { MaxBytes: 0, MinBytes: 0, MaxRecords: 0, MaxWaitMs: 0 } => new(
                ErrorCode.InvalidRequest,
                "With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0."
            ),
            _ => default,
        };
    }
}
