namespace RaftLog.Protocol.Messages;

/// <summary>
/// Key of record type 14 in <c>__consumer_offsets</c>. Identifies a share group member.
/// </summary>
[WireRecord("0", RecordType = 14)]
public sealed partial class ShareGroupCurrentMemberAssignmentKey
{
    [Field("0")]
    public partial string GroupId { get; set; }

    [Field("0")]
    public partial string MemberId { get; set; }
}

/// <summary>
/// Value of record type 14 in <c>__consumer_offsets</c>. The member's epoch and partitions.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 14)]
public sealed partial class ShareGroupCurrentMemberAssignmentValue
{
    public partial int MemberEpoch { get; set; }

    public partial int PreviousMemberEpoch { get; set; }

    public partial sbyte State { get; set; }

    public partial List<TopicPartitions> AssignedPartitions { get; set; }

    public sealed partial class TopicPartitions
    {
        public partial Guid TopicId { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}
