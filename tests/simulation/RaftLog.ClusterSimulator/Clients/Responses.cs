namespace RaftLog.ClusterSimulator.Clients;

internal static class Responses
{
    /// <summary>The first error of a response. A missing response counts as NETWORK_EXCEPTION.</summary>
    internal static ErrorCode Error(this IWireMessage? response) =>
        response switch
        {
            null => ErrorCode.NetworkException,
            ProduceResponse r => r.Responses[0].PartitionResponses[0].ErrorCode,
            FetchResponse r => First(r.ErrorCode, r.Responses.Select(static t => t.Partitions[0].ErrorCode)),
            ListOffsetsResponse r => r.Topics[0].Partitions[0].ErrorCode,
            MetadataResponse r => First(r.ErrorCode, r.Topics.Select(static t => t.ErrorCode)),
            FindCoordinatorResponse r => r.ErrorCode,
            InitProducerIdResponse r => r.ErrorCode,
            AddPartitionsToTxnResponse r => r.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode,
            AddOffsetsToTxnResponse r => r.ErrorCode,
            TxnOffsetCommitResponse r => First(default, r.Topics[0].Partitions.Select(static p => p.ErrorCode)),
            EndTxnResponse r => r.ErrorCode,
            JoinGroupResponse r => r.ErrorCode,
            SyncGroupResponse r => r.ErrorCode,
            HeartbeatResponse r => r.ErrorCode,
            ConsumerGroupHeartbeatResponse r => r.ErrorCode,
            OffsetCommitResponse r => First(default, r.Topics[0].Partitions.Select(static p => p.ErrorCode)),
            OffsetFetchResponse r => First(
                r.ErrorCode,
                r.Topics.SelectMany(static t => t.Partitions, static (_, p) => p.ErrorCode)
            ),
            ShareGroupHeartbeatResponse r => r.ErrorCode,
            ShareGroupDescribeResponse r => r.Groups[0].ErrorCode,
            ShareFetchResponse r => First(
                r.ErrorCode,
                r.Responses.SelectMany(static t => t.Partitions, static (_, p) => p.ErrorCode)
            ),
            ShareAcknowledgeResponse r => First(
                r.ErrorCode,
                r.Responses.SelectMany(static t => t.Partitions, static (_, p) => p.ErrorCode)
            ),
            CreateTopicsResponse r => r.Topics[0].ErrorCode,
            DeleteTopicsResponse r => r.Responses[0].ErrorCode,
            IncrementalAlterConfigsResponse r => r.Responses[0].ErrorCode,
            AlterPartitionReassignmentsResponse r => First(
                r.ErrorCode,
                r.Responses.Select(static t => t.Partitions[0].ErrorCode)
            ),
            AlterShareGroupOffsetsResponse r => First(
                r.ErrorCode,
                r.Responses.SelectMany(static t => t.Partitions, static (_, p) => p.ErrorCode)
            ),
            DescribeShareGroupOffsetsResponse r => First(
                r.Groups[0].ErrorCode,
                r.Groups[0].Topics.Select(static t => t.Partitions[0].ErrorCode)
            ),
            DeleteRecordsResponse r => r.Topics[0].Partitions[0].ErrorCode,
            DescribeQuorumResponse r => First(r.ErrorCode, r.Topics.Select(static t => t.Partitions[0].ErrorCode)),
            AddRaftVoterResponse r => r.ErrorCode,
            RemoveRaftVoterResponse r => r.ErrorCode,
            UnregisterBrokerResponse r => r.ErrorCode,
            ListPartitionReassignmentsResponse r => r.ErrorCode,
            ElectLeadersResponse r => r.ErrorCode,
            DescribeProducersResponse r => r.Topics[0].Partitions[0].ErrorCode,
            WriteTxnMarkersResponse r => r.Markers[0].Topics[0].Partitions[0].ErrorCode,
            _ => throw new NotSupportedException($"Add {response.GetType().Name} to this list."),
        };

    private static ErrorCode First(ErrorCode overall, IEnumerable<ErrorCode> rows) =>
        rows.Prepend(overall).FirstOrDefault(static error => error != ErrorCode.None);
}
