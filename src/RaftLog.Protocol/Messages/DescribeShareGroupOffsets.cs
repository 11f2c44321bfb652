namespace RaftLog.Protocol.Messages;

/// <summary>
/// DescribeShareGroupOffsets (key 90), request, versions 0-1. Reads the start offsets of share groups.
/// </summary>
[KafkaMessage(ApiKey.DescribeShareGroupOffsets, MessageKind.Request, "0-1", Flexible = "0+")]
public sealed partial class DescribeShareGroupOffsetsRequest
{
    public partial List<Group> Groups { get; set; }

    /// <summary>RaftLog only: requests each partition's <c>Details</c>.</summary>
    [Field("0+", Tag = FieldAttribute.FirstExtensionTag)]
    public partial bool IncludeDetails { get; set; }

    public sealed partial class Group
    {
        public partial string GroupId { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial List<Topic>? Topics { get; set; }
    }

    public sealed partial class Topic
    {
        public partial string TopicName { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}

/// <summary>
/// DescribeShareGroupOffsets (key 90), response, versions 0-1. The start offset and lag of each partition.
/// </summary>
[KafkaMessage(ApiKey.DescribeShareGroupOffsets, MessageKind.Response, "0-1", Flexible = "0+")]
public sealed partial class DescribeShareGroupOffsetsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<Group> Groups { get; set; }

    public sealed partial class Group
    {
        public partial string GroupId { get; set; }

        public partial List<Topic> Topics { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }

    public sealed partial class Topic
    {
        public partial string TopicName { get; set; }

        public partial Guid TopicId { get; set; }

        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        public partial int PartitionIndex { get; set; }

        public partial long StartOffset { get; set; }

        public partial int LeaderEpoch { get; set; }

        [Field("1+", Default = -1)]
        public partial long Lag { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        /// <summary>RaftLog only.</summary>
        [Field("0+", Tag = FieldAttribute.FirstExtensionTag)]
        public partial DeliveryDetails Details { get; set; }
    }

    public sealed partial class DeliveryDetails
    {
        /// <summary>0 if the group has no state in the partition, or if the broker sent no details.</summary>
        public partial long StateEpoch { get; set; }

        public partial long InFlight { get; set; }

        public partial long Waiting { get; set; }

        public partial long PendingDeadLetters { get; set; }

        /// <summary>This and the next four counts start at 0 with each new partition leader.</summary>
        public partial long Accepted { get; set; }

        public partial long Redelivered { get; set; }

        public partial long ExpiredLocks { get; set; }

        public partial long DeadLettered { get; set; }

        public partial long Discarded { get; set; }

        /// <summary>The offsets that an open transaction hides from a read_committed group.</summary>
        public partial long Unstable { get; set; }

        public partial bool IsInFlightFull { get; set; }

        public partial bool IsWaitingFull { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? DeadLetterFailure { get; set; }

        /// <summary>The age of the oldest unfinished record; 0 if there is none, and -1 if it is unknown.</summary>
        [Field("0+", Default = -1, Tag = FieldAttribute.FirstExtensionTag)]
        public partial long OldestAgeMs { get; set; }

        /// <summary>This and the next count start at 0 with each new partition leader.</summary>
        [Field("0+", Tag = FieldAttribute.FirstExtensionTag + 1)]
        public partial long Isolated { get; set; }

        [Field("0+", Tag = FieldAttribute.FirstExtensionTag + 2)]
        public partial long Trimmed { get; set; }
    }
}
