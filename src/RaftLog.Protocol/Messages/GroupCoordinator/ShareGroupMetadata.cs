namespace RaftLog.Protocol.Messages;

/// <summary>
/// Key of record type 11 in <c>__consumer_offsets</c>. Identifies a share group.
/// </summary>
[WireRecord("0", RecordType = 11)]
public sealed partial class ShareGroupMetadataKey
{
    [Field("0")]
    public partial string GroupId { get; set; }
}

/// <summary>
/// Value of record type 11 in <c>__consumer_offsets</c>. The group epoch.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 11)]
public sealed partial class ShareGroupMetadataValue
{
    public partial int Epoch { get; set; }

    public partial long MetadataHash { get; set; }
}
