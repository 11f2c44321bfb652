namespace RaftLog.Protocol.Messages;

/// <summary>
/// Key of record type 15 in <c>__consumer_offsets</c>. Identifies a share group.
/// </summary>
[WireRecord("0", RecordType = 15)]
public sealed partial class ShareGroupStatePartitionMetadataKey
{
    [Field("0")]
    public partial string GroupId { get; set; }
}

/// <summary>
/// Value of record type 15 in <c>__consumer_offsets</c>. The topics in which the group may have delivery state.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 15)]
public sealed partial class ShareGroupStatePartitionMetadataValue
{
    public partial List<TopicPartitionsInfo> InitializingTopics { get; set; }

    public partial List<TopicPartitionsInfo> InitializedTopics { get; set; }

    public partial List<TopicInfo> DeletingTopics { get; set; }

    public sealed partial class TopicPartitionsInfo
    {
        public partial Guid TopicId { get; set; }

        public partial string TopicName { get; set; }

        public partial List<int> Partitions { get; set; }

        /// <summary>RaftLog's extension: identifies the partitions' branches when the group subscribed.</summary>
        [Field("0+", Tag = FieldAttribute.FirstExtensionTag, Ignorable = true)]
        public partial long BranchChecksum { get; set; }
    }

    public sealed partial class TopicInfo
    {
        public partial Guid TopicId { get; set; }

        public partial string TopicName { get; set; }
    }
}
