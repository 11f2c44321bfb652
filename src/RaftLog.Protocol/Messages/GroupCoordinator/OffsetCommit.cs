namespace RaftLog.Protocol.Messages;

/// <summary>
/// Key of record type 1 in <c>__consumer_offsets</c>. Identifies a committed offset: group, topic, partition.
/// </summary>
[WireRecord("0", RecordType = 1)]
public sealed partial class OffsetCommitKey
{
    [Field("0")]
    public partial string Group { get; set; }

    [Field("0")]
    public partial string Topic { get; set; }

    [Field("0")]
    public partial int Partition { get; set; }
}

/// <summary>
/// Value of record type 1 in <c>__consumer_offsets</c>. A committed offset. Written as v4, as v3 if the topic id is
/// unknown, or as v1 with an explicit retention time.
/// </summary>
[WireRecord("0-4", Flexible = "4+", RecordType = 1)]
public sealed partial class OffsetCommitValue
{
    public partial long Offset { get; set; }

    /// <summary>-1 if the client did not provide it.</summary>
    [Field("3+", Default = -1, Ignorable = true)]
    public partial int LeaderEpoch { get; set; }

    public partial string Metadata { get; set; }

    public partial long CommitTimestamp { get; set; }

    [Field("1", Default = -1, Ignorable = true)]
    public partial long ExpireTimestamp { get; set; }

    [Field("4+", Tag = 0, Ignorable = true)]
    public partial Guid TopicId { get; set; }

    /// <summary>RaftLog's extension: true if a mirror has copied the offset from its source.</summary>
    [Field("4+", Tag = FieldAttribute.FirstExtensionTag, Ignorable = true)]
    public partial bool IsMirrored { get; set; }

    /// <summary>RaftLog's extension: the partition's branch, unless that is the topic's first.</summary>
    [Field("4+", Tag = FieldAttribute.FirstExtensionTag + 1, Ignorable = true)]
    public partial Guid Branch { get; set; }

    /// <summary>RaftLog's extension: true while a consumer may still have a position on the previous branch.</summary>
    [Field("4+", Tag = FieldAttribute.FirstExtensionTag + 2, Ignorable = true)]
    public partial bool IsFenced { get; set; }

    /// <summary>RaftLog's extension: <see cref="ExpireTimestamp"/> in the version that has a topic id.</summary>
    [Field("4+", Tag = FieldAttribute.FirstExtensionTag + 3, Default = -1, Ignorable = true)]
    public partial long TaggedExpireTimestamp { get; set; }
}
