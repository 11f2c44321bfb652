namespace RaftLog.Protocol.Messages;

/// <summary>
/// ShareFetch (key 78), request, versions 1-2. Acknowledges records and acquires more.
/// </summary>
[KafkaMessage(ApiKey.ShareFetch, MessageKind.Request, "1-2", Flexible = "0+")]
public sealed partial class ShareFetchRequest
{
    [Field("0+", Nullable = "0+")]
    public partial string? GroupId { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? MemberId { get; set; }

    /// <summary>
    /// 0 opens a share session and -1 closes it. Every other request increments the epoch.
    /// </summary>
    public partial int ShareSessionEpoch { get; set; }

    public partial int MaxWaitMs { get; set; }

    public partial int MinBytes { get; set; }

    [Field("0+", Default = int.MaxValue)]
    public partial int MaxBytes { get; set; }

    [Field("1+")]
    public partial int MaxRecords { get; set; }

    [Field("1+")]
    public partial int BatchSize { get; set; }

    /// <summary>
    /// 0 may exceed <c>MaxRecords</c> to complete a batch; 1 never does (KIP-1206).
    /// </summary>
    [Field("2+", Ignorable = true)]
    public partial sbyte ShareAcquireMode { get; set; }

    [Field("2+")]
    public partial bool IsRenewAck { get; set; }

    public partial List<FetchTopic> Topics { get; set; }

    public partial List<ForgottenTopic> ForgottenTopicsData { get; set; }

    public sealed partial class FetchTopic
    {
        public partial Guid TopicId { get; set; }

        public partial List<FetchPartition> Partitions { get; set; }
    }

    public sealed partial class ForgottenTopic
    {
        public partial Guid TopicId { get; set; }

        public partial List<int> Partitions { get; set; }
    }

    public sealed partial class FetchPartition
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
/// ShareFetch (key 78), response, versions 1-2. Whole batches, and the ranges in them that the member acquired.
/// </summary>
[KafkaMessage(ApiKey.ShareFetch, MessageKind.Response, "1-2", Flexible = "0+")]
public sealed partial class ShareFetchResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    [Field("1+")]
    public partial int AcquisitionLockTimeoutMs { get; set; }

    public partial List<ShareFetchableTopicResponse> Responses { get; set; }

    public partial List<NodeEndpoint> NodeEndpoints { get; set; }

    public sealed partial class ShareFetchableTopicResponse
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

        public partial ErrorCode AcknowledgeErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? AcknowledgeErrorMessage { get; set; }

        public partial LeaderIdAndEpoch CurrentLeader { get; set; }

        public partial WireRecords Records { get; set; }

        public partial List<AcquiredRecords> AcquiredRecords { get; set; }
    }

    public sealed partial class LeaderIdAndEpoch
    {
        public partial int LeaderId { get; set; }

        public partial int LeaderEpoch { get; set; }
    }

    public sealed partial class AcquiredRecords
    {
        public partial long FirstOffset { get; set; }

        public partial long LastOffset { get; set; }

        public partial short DeliveryCount { get; set; }
    }
}
