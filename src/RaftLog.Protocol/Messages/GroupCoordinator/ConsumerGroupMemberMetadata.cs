namespace RaftLog.Protocol.Messages;

/// <summary>Key of record type 5 in <c>__consumer_offsets</c>. Identifies a member of a KIP-848 group.</summary>
[WireRecord("0", RecordType = 5)]
public sealed partial class ConsumerGroupMemberMetadataKey
{
    [Field("0")]
    public partial string GroupId { get; set; }

    [Field("0")]
    public partial string MemberId { get; set; }
}

/// <summary>
/// Value of record type 5 in <c>__consumer_offsets</c>. The member's subscription and client details.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 5)]
public sealed partial class ConsumerGroupMemberMetadataValue
{
    [Field("0+", Nullable = "0+")]
    public partial string? InstanceId { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? RackId { get; set; }

    public partial string ClientId { get; set; }

    public partial string ClientHost { get; set; }

    public partial List<string> SubscribedTopicNames { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? SubscribedTopicRegex { get; set; }

    [Field("0+", Default = -1)]
    public partial int RebalanceTimeoutMs { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ServerAssignor { get; set; }

    [Field("0+", Nullable = "0+", Tag = 0)]
    public partial ClassicMemberMetadataRow? ClassicMemberMetadata { get; set; }

    /// <summary>RaftLog's extension: the time of a rejoin after which the member has not fetched its offsets.</summary>
    [Field("0+", Tag = FieldAttribute.FirstExtensionTag, Ignorable = true)]
    public partial long RejoinedAtMs { get; set; }

    public sealed partial class ClassicMemberMetadataRow
    {
        public partial int SessionTimeoutMs { get; set; }

        public partial List<ClassicProtocol> SupportedProtocols { get; set; }
    }

    public sealed partial class ClassicProtocol
    {
        public partial string Name { get; set; }

        public partial ReadOnlyMemory<byte> Metadata { get; set; }
    }
}
