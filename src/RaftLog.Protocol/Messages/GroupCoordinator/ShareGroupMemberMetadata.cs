namespace RaftLog.Protocol.Messages;

/// <summary>
/// Key of record type 10 in <c>__consumer_offsets</c>. Identifies a share group member.
/// </summary>
[WireRecord("0", RecordType = 10)]
public sealed partial class ShareGroupMemberMetadataKey
{
    [Field("0")]
    public partial string GroupId { get; set; }

    [Field("0")]
    public partial string MemberId { get; set; }
}

/// <summary>
/// Value of record type 10 in <c>__consumer_offsets</c>. The member's client and subscription.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 10)]
public sealed partial class ShareGroupMemberMetadataValue
{
    [Field("0+", Nullable = "0+")]
    public partial string? RackId { get; set; }

    public partial string ClientId { get; set; }

    public partial string ClientHost { get; set; }

    public partial List<string> SubscribedTopicNames { get; set; }
}
