namespace RaftLog.Protocol.Messages;

/// <summary>
/// ShareGroupDescribe (key 77), request, version 1. Describes share groups.
/// </summary>
[KafkaMessage(ApiKey.ShareGroupDescribe, MessageKind.Request, "1", Flexible = "0+")]
public sealed partial class ShareGroupDescribeRequest
{
    [Field("0+")]
    public partial List<string> GroupIds { get; set; }

    [Field("0+")]
    public partial bool IncludeAuthorizedOperations { get; set; }
}

/// <summary>
/// ShareGroupDescribe (key 77), response, version 1. The members and their assignments.
/// </summary>
[KafkaMessage(ApiKey.ShareGroupDescribe, MessageKind.Response, "1", Flexible = "0+")]
public sealed partial class ShareGroupDescribeResponse
{
    [Field("0+")]
    public partial int ThrottleTimeMs { get; set; }

    [Field("0+")]
    public partial List<DescribedGroup> Groups { get; set; }

    public sealed partial class DescribedGroup
    {
        [Field("0+")]
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        [Field("0+")]
        public partial string GroupId { get; set; }

        [Field("0+")]
        public partial string GroupState { get; set; }

        [Field("0+")]
        public partial int GroupEpoch { get; set; }

        [Field("0+")]
        public partial int AssignmentEpoch { get; set; }

        [Field("0+")]
        public partial string AssignorName { get; set; }

        [Field("0+")]
        public partial List<Member> Members { get; set; }

        [Field("0+", Default = int.MinValue)]
        public partial int AuthorizedOperations { get; set; }
    }

    public sealed partial class TopicPartitions
    {
        [Field("0+")]
        public partial Guid TopicId { get; set; }

        [Field("0+")]
        public partial string TopicName { get; set; }

        [Field("0+")]
        public partial List<int> Partitions { get; set; }
    }

    public sealed partial class Assignment
    {
        [Field("0+")]
        public partial List<TopicPartitions> TopicPartitions { get; set; }
    }

    public sealed partial class Member
    {
        [Field("0+")]
        public partial string MemberId { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? RackId { get; set; }

        [Field("0+")]
        public partial int MemberEpoch { get; set; }

        [Field("0+")]
        public partial string ClientId { get; set; }

        [Field("0+")]
        public partial string ClientHost { get; set; }

        [Field("0+")]
        public partial List<string> SubscribedTopicNames { get; set; }

        [Field("0+")]
        public partial Assignment Assignment { get; set; }
    }
}
