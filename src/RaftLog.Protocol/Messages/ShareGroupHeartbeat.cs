namespace RaftLog.Protocol.Messages;

/// <summary>
/// ShareGroupHeartbeat (key 76), request, version 1. Joins, stays in or leaves a share group (KIP-932).
/// </summary>
[KafkaMessage(ApiKey.ShareGroupHeartbeat, MessageKind.Request, "1", Flexible = "0+")]
public sealed partial class ShareGroupHeartbeatRequest
{
    public partial string GroupId { get; set; }

    public partial string MemberId { get; set; }

    public partial int MemberEpoch { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? RackId { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial List<string>? SubscribedTopicNames { get; set; }
}

/// <summary>
/// ShareGroupHeartbeat (key 76), response, version 1. The member epoch, and the assignment when it changed.
/// </summary>
[KafkaMessage(ApiKey.ShareGroupHeartbeat, MessageKind.Response, "1", Flexible = "0+")]
public sealed partial class ShareGroupHeartbeatResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? MemberId { get; set; }

    public partial int MemberEpoch { get; set; }

    public partial int HeartbeatIntervalMs { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial AssignmentRow? Assignment { get; set; }

    public sealed partial class AssignmentRow
    {
        public partial List<TopicPartitions> TopicPartitions { get; set; }
    }

    public sealed partial class TopicPartitions
    {
        public partial Guid TopicId { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}
