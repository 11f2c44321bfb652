namespace RaftLog.Protocol.Messages;

/// <summary>
/// ConsumerGroupDescribe (key 69), request, versions 0-1. Queries the state and members of KIP-848 groups.
/// </summary>
[KafkaMessage(ApiKey.ConsumerGroupDescribe, MessageKind.Request, "0-1", Flexible = "0+")]
public sealed partial class ConsumerGroupDescribeRequest
{
    public partial List<string> GroupIds { get; set; }

    public partial bool IncludeAuthorizedOperations { get; set; }
}

/// <summary>
/// ConsumerGroupDescribe (key 69), response, versions 0-1. Members with current and target assignments.
/// </summary>
[KafkaMessage(ApiKey.ConsumerGroupDescribe, MessageKind.Response, "0-1", Flexible = "0+")]
public sealed partial class ConsumerGroupDescribeResponse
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
    }

    public sealed partial class Member
    {
        public partial string MemberId { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? InstanceId { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? RackId { get; set; }

        public partial int MemberEpoch { get; set; }

        public partial string ClientId { get; set; }

        public partial string ClientHost { get; set; }

        public partial List<string> SubscribedTopicNames { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? SubscribedTopicRegex { get; set; }

        public partial Assignment Assignment { get; set; }

        public partial Assignment TargetAssignment { get; set; }

        [Field("1+", Default = -1)]
        public partial sbyte MemberType { get; set; }
    }

    public sealed partial class Assignment
    {
        public partial List<TopicPartitions> TopicPartitions { get; set; }
    }

    public sealed partial class TopicPartitions
    {
        public partial Guid TopicId { get; set; }

        public partial string TopicName { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}
