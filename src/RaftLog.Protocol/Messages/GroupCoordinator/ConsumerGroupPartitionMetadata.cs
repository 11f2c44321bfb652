namespace RaftLog.Protocol.Messages;

/// <summary>Key of record type 4 in <c>__consumer_offsets</c>. Identifies a KIP-848 group's topic metadata.</summary>
[WireRecord("0", RecordType = 4)]
public sealed partial class ConsumerGroupPartitionMetadataKey
{
    [Field("0")]
    public partial string GroupId { get; set; }
}

/// <summary>
/// Value of record type 4 in <c>__consumer_offsets</c>. Partition counts of subscribed topics; no longer written by
/// Kafka 4.1 and above.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 4)]
public sealed partial class ConsumerGroupPartitionMetadataValue
{
    public partial List<TopicMetadata> Topics { get; set; }

    public sealed partial class TopicMetadata
    {
        public partial Guid TopicId { get; set; }

        public partial string TopicName { get; set; }

        public partial int NumPartitions { get; set; }

        public partial List<PartitionMetadata> PartitionMetadata { get; set; }
    }

    public sealed partial class PartitionMetadata
    {
        public partial int Partition { get; set; }

        public partial List<string> Racks { get; set; }
    }
}
