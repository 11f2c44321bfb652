namespace RaftLog.Protocol.Messages;

/// <summary>
/// AlterShareGroupOffsets (key 91), request, version 0. Resets the start offsets of an empty share group.
/// </summary>
[KafkaMessage(ApiKey.AlterShareGroupOffsets, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class AlterShareGroupOffsetsRequest
{
    [Field("0+")]
    public partial string GroupId { get; set; }

    [Field("0+")]
    public partial List<Topic> Topics { get; set; }

    public sealed partial class Topic
    {
        [Field("0+")]
        public partial string TopicName { get; set; }

        [Field("0+")]
        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        [Field("0+")]
        public partial int PartitionIndex { get; set; }

        [Field("0+")]
        public partial long StartOffset { get; set; }
    }
}

/// <summary>
/// AlterShareGroupOffsets (key 91), response, version 0. One result per partition.
/// </summary>
[KafkaMessage(ApiKey.AlterShareGroupOffsets, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class AlterShareGroupOffsetsResponse
{
    [Field("0+")]
    public partial int ThrottleTimeMs { get; set; }

    [Field("0+")]
    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    [Field("0+")]
    public partial List<Topic> Responses { get; set; }

    public sealed partial class Topic
    {
        [Field("0+")]
        public partial string TopicName { get; set; }

        [Field("0+")]
        public partial Guid TopicId { get; set; }

        [Field("0+")]
        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        [Field("0+")]
        public partial int PartitionIndex { get; set; }

        [Field("0+")]
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }
}
