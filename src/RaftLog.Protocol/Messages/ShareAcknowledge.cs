namespace RaftLog.Protocol.Messages;

/// <summary>
/// ShareAcknowledge (key 79), request, versions 1-2. Acknowledges acquired records.
/// </summary>
[KafkaMessage(ApiKey.ShareAcknowledge, MessageKind.Request, "1-2", Flexible = "0+")]
public sealed partial class ShareAcknowledgeRequest
{
    [Field("0+", Nullable = "0+")]
    public partial string? GroupId { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? MemberId { get; set; }

    /// <summary>
    /// 0 opens a share session and -1 closes it. Every other request increments the epoch.
    /// </summary>
    public partial int ShareSessionEpoch { get; set; }

    [Field("2+")]
    public partial bool IsRenewAck { get; set; }

    public partial List<AcknowledgeTopic> Topics { get; set; }

    public sealed partial class AcknowledgeTopic
    {
        public partial Guid TopicId { get; set; }

        public partial List<AcknowledgePartition> Partitions { get; set; }
    }

    public sealed partial class AcknowledgePartition
    {
        public partial int PartitionIndex { get; set; }

        public partial List<AcknowledgementBatch> AcknowledgementBatches { get; set; }
    }

    public sealed partial class AcknowledgementBatch
    {
        public partial long FirstOffset { get; set; }

        public partial long LastOffset { get; set; }

        /// <summary>
        /// One type for the whole range, or one per offset: 0 gap, 1 accept, 2 release, 3 reject, 4 renew.
        /// </summary>
        public partial List<sbyte> AcknowledgeTypes { get; set; }

        /// <summary>RaftLog only: the delay of the released records; -1 uses the group's retry backoff.</summary>
        [Field("0+", Default = -1, Tag = FieldAttribute.FirstExtensionTag)]
        public partial long ReleaseDelayMs { get; set; }

        /// <summary>RaftLog only: the reason that the records failed, for their dead letters.</summary>
        [Field("0+", Tag = FieldAttribute.FirstExtensionTag + 1)]
        public partial string FailureReason { get; set; }

        /// <summary>RaftLog only: true if the released records were not tried, and so keep their attempt.</summary>
        [Field("0+", Tag = FieldAttribute.FirstExtensionTag + 2)]
        public partial bool IsUntried { get; set; }
    }
}

/// <summary>
/// ShareAcknowledge (key 79), response, versions 1-2. One result per partition.
/// </summary>
[KafkaMessage(ApiKey.ShareAcknowledge, MessageKind.Response, "1-2", Flexible = "0+")]
public sealed partial class ShareAcknowledgeResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    [Field("2+")]
    public partial int AcquisitionLockTimeoutMs { get; set; }

    public partial List<ShareAcknowledgeTopicResponse> Responses { get; set; }

    public partial List<NodeEndpoint> NodeEndpoints { get; set; }

    public sealed partial class ShareAcknowledgeTopicResponse
    {
        public partial Guid TopicId { get; set; }

        public partial List<PartitionData> Partitions { get; set; }
    }

    public sealed partial class NodeEndpoint
    {
        public partial int NodeId { get; set; }

        public partial string Host { get; set; }

        public partial int Port { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Rack { get; set; }
    }

    public sealed partial class PartitionData
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial LeaderIdAndEpoch CurrentLeader { get; set; }
    }

    public sealed partial class LeaderIdAndEpoch
    {
        public partial int LeaderId { get; set; }

        public partial int LeaderEpoch { get; set; }
    }
}
