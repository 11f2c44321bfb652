namespace RaftLog.Protocol.Messages;

/// <summary>
/// AlterShareGroupOffsets (key 91), request, version 0. Resets the start offsets of an empty share group.
/// </summary>
[KafkaMessage(ApiKey.AlterShareGroupOffsets, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class AlterShareGroupOffsetsRequest
{
    public partial string GroupId { get; set; }

    public partial List<Topic> Topics { get; set; }

    public sealed partial class Topic
    {
        public partial string TopicName { get; set; }

        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        public partial int PartitionIndex { get; set; }

        public partial long StartOffset { get; set; }
    }
}

/// <summary>
/// AlterShareGroupOffsets (key 91), response, version 0. One result per partition.
/// </summary>
[KafkaMessage(ApiKey.AlterShareGroupOffsets, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class AlterShareGroupOffsetsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    public partial List<Topic> Responses { get; set; }

    public sealed partial class Topic
    {
        public partial string TopicName { get; set; }

        public partial Guid TopicId { get; set; }

        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }
}
