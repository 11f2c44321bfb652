namespace RaftLog.Protocol.Messages;

/// <summary>OffsetDelete (key 47), request, version 0. Deletes stored offsets of a group.</summary>
[KafkaMessage(ApiKey.OffsetDelete, MessageKind.Request, "0")]
public sealed partial class OffsetDeleteRequest
{
    public partial string GroupId { get; set; }

    public partial List<Topic> Topics { get; set; }

    public sealed partial class Topic
    {
        public partial string Name { get; set; }

        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        public partial int PartitionIndex { get; set; }
    }
}

/// <summary>OffsetDelete (key 47), response, version 0. The outcome per partition.</summary>
[KafkaMessage(ApiKey.OffsetDelete, MessageKind.Response, "0")]
public sealed partial class OffsetDeleteResponse
{
    public partial ErrorCode ErrorCode { get; set; }

    public partial int ThrottleTimeMs { get; set; }

    public partial List<Topic> Topics { get; set; }

    public sealed partial class Topic
    {
        public partial string Name { get; set; }

        public partial List<Partition> Partitions { get; set; }
    }

    public sealed partial class Partition
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }
    }
}
