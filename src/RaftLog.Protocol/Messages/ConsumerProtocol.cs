namespace RaftLog.Protocol.Messages;

/// <summary>
/// A member's subscription for protocol type <c>consumer</c>. Encoded in the protocol metadata, after an int16 version.
/// </summary>
/// <remarks>
/// An unknown higher version is parsed as the highest known version, because later versions only append fields.
/// </remarks>
[WireRecord("0-3")]
public sealed partial class ConsumerProtocolSubscription
{
    public partial List<string> Topics { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial ReadOnlyMemory<byte>? UserData { get; set; }

    [Field("1+", Ignorable = true)]
    public partial List<TopicPartition> OwnedPartitions { get; set; }

    [Field("2+", Default = -1, Ignorable = true)]
    public partial int GenerationId { get; set; }

    [Field("3+", Nullable = "3+", Ignorable = true)]
    public partial string? RackId { get; set; }

    public sealed partial class TopicPartition
    {
        [Field("1+")]
        public partial string Topic { get; set; }

        [Field("1+")]
        public partial List<int> Partitions { get; set; }
    }
}

/// <summary>
/// A member's assignment for protocol type <c>consumer</c>. Encoded in the assignment bytes, after an int16 version.
/// </summary>
[WireRecord("0-3")]
public sealed partial class ConsumerProtocolAssignment
{
    public partial List<TopicPartition> AssignedPartitions { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial ReadOnlyMemory<byte>? UserData { get; set; }

    public sealed partial class TopicPartition
    {
        public partial string Topic { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}
