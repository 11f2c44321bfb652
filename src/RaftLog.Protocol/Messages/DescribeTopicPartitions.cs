namespace RaftLog.Protocol.Messages;

/// <summary>
/// DescribeTopicPartitions (key 75), request, version 0. Lists the partitions of topics, with pagination.
/// </summary>
[KafkaMessage(ApiKey.DescribeTopicPartitions, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class DescribeTopicPartitionsRequest
{
    public partial List<TopicRequest> Topics { get; set; }

    [Field("0+", Default = 2000)]
    public partial int ResponsePartitionLimit { get; set; }

    /// <summary>Null to start at the first requested topic.</summary>
    [Field("0+", Nullable = "0+")]
    public partial CursorRow? Cursor { get; set; }

    public sealed partial class TopicRequest
    {
        public partial string Name { get; set; }
    }

    public sealed partial class CursorRow
    {
        public partial string TopicName { get; set; }

        public partial int PartitionIndex { get; set; }
    }
}

/// <summary>
/// DescribeTopicPartitions (key 75), response, version 0. A page of partitions and the cursor for the next page.
/// </summary>
[KafkaMessage(ApiKey.DescribeTopicPartitions, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class DescribeTopicPartitionsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<Topic> Topics { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial Cursor? NextCursor { get; set; }

    public sealed partial class Topic
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Name { get; set; }

        public partial Guid TopicId { get; set; }

        public partial bool IsInternal { get; set; }

        public partial List<Partition> Partitions { get; set; }

        [Field("0+", Default = int.MinValue)]
        public partial int TopicAuthorizedOperations { get; set; }
    }

    public sealed partial class Cursor
    {
        public partial string TopicName { get; set; }

        public partial int PartitionIndex { get; set; }
    }

    public sealed partial class Partition
    {
        public partial ErrorCode ErrorCode { get; set; }

        public partial int PartitionIndex { get; set; }

        public partial int LeaderId { get; set; }

        [Field("0+", Default = -1)]
        public partial int LeaderEpoch { get; set; }

        public partial List<int> ReplicaNodes { get; set; }

        public partial List<int> IsrNodes { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial List<int>? EligibleLeaderReplicas { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial List<int>? LastKnownElr { get; set; }

        public partial List<int> OfflineReplicas { get; set; }
    }
}
