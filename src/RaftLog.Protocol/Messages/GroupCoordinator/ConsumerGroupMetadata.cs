namespace RaftLog.Protocol.Messages;

/// <summary>Key of record type 3 in <c>__consumer_offsets</c>. Identifies a KIP-848 group.</summary>
[WireRecord("0", RecordType = 3)]
public sealed partial class ConsumerGroupMetadataKey
{
    [Field("0")]
    public partial string GroupId { get; set; }
}

/// <summary>Value of record type 3 in <c>__consumer_offsets</c>. The group epoch.</summary>
[WireRecord("0", Flexible = "0+", RecordType = 3)]
public sealed partial class ConsumerGroupMetadataValue
{
    public partial int Epoch { get; set; }

    [Field("0+", Tag = 0)]
    public partial long MetadataHash { get; set; }
}
