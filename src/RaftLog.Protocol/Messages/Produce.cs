namespace RaftLog.Protocol.Messages;

/// <summary>Produce (key 0), request, versions 0-13. Appends record batches to partitions.</summary>
/// <remarks>
/// v7 allows zstd; v8 reports per-record errors; v9 is flexible; v10 adds leader hints; v12 adds the partition to the
/// transaction implicitly (KIP-890); v13 uses topic ids (KIP-516). With acks=0 there is no response.
/// </remarks>
[KafkaMessage(ApiKey.Produce, MessageKind.Request, "0-13", Flexible = "9+")]
public sealed partial class ProduceRequest
{
    [Field("3+", Nullable = "3+")]
    public partial string? TransactionalId { get; set; }

    /// <summary>0: no response; 1: after the leader's append; -1: after the in-sync replicas have it.</summary>
    public partial short Acks { get; set; }

    public partial int TimeoutMs { get; set; }

    public partial List<TopicProduceData> TopicData { get; set; }

    public sealed partial class TopicProduceData
    {
        [Field("0-12", Ignorable = true)]
        public partial string Name { get; set; }

        [Field("13+", Ignorable = true)]
        public partial Guid TopicId { get; set; }

        public partial List<PartitionProduceData> PartitionData { get; set; }
    }

    public sealed partial class PartitionProduceData
    {
        public partial int Index { get; set; }

        /// <summary>One record batch, or a message set before v3. A slice of the request frame.</summary>
        [Field("0+", Nullable = "0+")]
        public partial WireRecords Records { get; set; }
    }
}

/// <summary>Produce (key 0), response, versions 0-13. The base offset or error of each batch.</summary>
[KafkaMessage(ApiKey.Produce, MessageKind.Response, "0-13", Flexible = "9+")]
public sealed partial class ProduceResponse
{
    public partial List<TopicProduceResponse> Responses { get; set; }

    [Field("1+")]
    public partial int ThrottleTimeMs { get; set; }

    [Field("10+", Tag = 0)]
    public partial List<NodeEndpoint> NodeEndpoints { get; set; }

    public sealed partial class TopicProduceResponse
    {
        [Field("0-12")]
        public partial string Name { get; set; }

        [Field("13+")]
        public partial Guid TopicId { get; set; }

        public partial List<PartitionProduceResponse> PartitionResponses { get; set; }
    }

    public sealed partial class NodeEndpoint
    {
        [Field("10+")]
        public partial int NodeId { get; set; }

        [Field("10+")]
        public partial string Host { get; set; }

        [Field("10+")]
        public partial int Port { get; set; }

        [Field("10+", Nullable = "10+")]
        public partial string? Rack { get; set; }
    }

    public sealed partial class PartitionProduceResponse
    {
        public partial int Index { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        public partial long BaseOffset { get; set; }

        /// <summary>-1 unless the topic stamps records with the append time.</summary>
        [Field("2+", Default = -1)]
        public partial long LogAppendTimeMs { get; set; }

        [Field("5+", Default = -1)]
        public partial long LogStartOffset { get; set; }

        [Field("8+")]
        public partial List<BatchIndexAndErrorMessage> RecordErrors { get; set; }

        [Field("8+", Nullable = "8+")]
        public partial string? ErrorMessage { get; set; }

        [Field("10+", Tag = 0)]
        public partial LeaderIdAndEpoch CurrentLeader { get; set; }
    }

    public sealed partial class BatchIndexAndErrorMessage
    {
        [Field("8+")]
        public partial int BatchIndex { get; set; }

        [Field("8+", Nullable = "8+")]
        public partial string? BatchIndexErrorMessage { get; set; }
    }

    public sealed partial class LeaderIdAndEpoch
    {
        [Field("10+", Default = -1)]
        public partial int LeaderId { get; set; }

        [Field("10+", Default = -1)]
        public partial int LeaderEpoch { get; set; }
    }
}
