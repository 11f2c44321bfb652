namespace RaftLog.Protocol.Messages;

/// <summary>
/// Key of record type 16 in <c>__consumer_offsets</c>. Identifies a KIP-848 group's subscribed regular expression.
/// </summary>
[WireRecord("0", RecordType = 16)]
public sealed partial class ConsumerGroupRegularExpressionKey
{
    [Field("0")]
    public partial string GroupId { get; set; }

    [Field("0")]
    public partial string RegularExpression { get; set; }
}

/// <summary>
/// Value of record type 16 in <c>__consumer_offsets</c>. The matching topics and the time they were resolved.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 16)]
public sealed partial class ConsumerGroupRegularExpressionValue
{
    public partial List<string> Topics { get; set; }

    public partial long Version { get; set; }

    public partial long Timestamp { get; set; }
}
