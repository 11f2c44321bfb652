namespace RaftLog.Protocol.Messages;

/// <summary>
/// ShareGroupDescribe (key 77), request, version 1. Describes share groups.
/// </summary>
[KafkaMessage(ApiKey.ShareGroupDescribe, MessageKind.Request, "1", Flexible = "0+")]
public sealed partial class ShareGroupDescribeRequest
{
    public partial List<string> GroupIds { get; set; }

    public partial bool IncludeAuthorizedOperations { get; set; }
}

/// <summary>
/// ShareGroupDescribe (key 77), response, version 1. The members and their assignments.
/// </summary>
[KafkaMessage(ApiKey.ShareGroupDescribe, MessageKind.Response, "1", Flexible = "0+")]
public sealed partial class ShareGroupDescribeResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<DescribedGroup> Groups { get; set; }

    public sealed partial class DescribedGroup
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial string GroupId { get; set; }

        public partial string GroupState { get; set; }

        public partial int GroupEpoch { get; set; }

        public partial int AssignmentEpoch { get; set; }

        public partial string AssignorName { get; set; }

        public partial List<Member> Members { get; set; }

        [Field("0+", Default = int.MinValue)]
        public partial int AuthorizedOperations { get; set; }

        /// <summary>RaftLog only: since when the group has had no members and no reset; otherwise -1.</summary>
        [Field("0+", Default = -1, Tag = FieldAttribute.FirstExtensionTag)]
        public partial long UnusedSinceMs { get; set; }
    }

    public sealed partial class TopicPartitions
    {
        public partial Guid TopicId { get; set; }

        public partial string TopicName { get; set; }

        public partial List<int> Partitions { get; set; }
    }

    public sealed partial class Assignment
    {
        public partial List<TopicPartitions> TopicPartitions { get; set; }
    }

    public sealed partial class Member
    {
        public partial string MemberId { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? RackId { get; set; }

        public partial int MemberEpoch { get; set; }

        public partial string ClientId { get; set; }

        public partial string ClientHost { get; set; }

        public partial List<string> SubscribedTopicNames { get; set; }

        public partial Assignment Assignment { get; set; }
    }
}
