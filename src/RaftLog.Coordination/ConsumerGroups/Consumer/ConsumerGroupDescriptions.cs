using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>Handles ConsumerGroupDescribe.</summary>
internal sealed class ConsumerGroupDescriptions(GroupContext context, GroupEpochRules progress)
{
    private const sbyte ClassicMember = 0;
    private const sbyte ConsumerProtocolMember = 1;

    internal void Decide(in GroupCaller caller, string groupId) =>
        context.Decision.Respond(
            caller.Handle,
            context.Find<ConsumerGroup>(groupId) is { } group ? Describe(group) : NotFound(groupId)
        );

    private ConsumerGroupDescribeResponse.DescribedGroup NotFound(string groupId) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = ErrorCode.GroupIdNotFound,
            ErrorMessage = context.TryFind(groupId, out _)
                ? $"Group {groupId} is not a consumer group."
                : $"Group {groupId} not found.",
        };

    private ConsumerGroupDescribeResponse.DescribedGroup Describe(ConsumerGroup group) =>
        new()
        {
            GroupId = group.Id,
            GroupState = group.StateName,
            GroupEpoch = group.Epoch,
            AssignmentEpoch = group.TargetEpoch,
            AssignorName = progress.AssignorOf(group),
            Members =
            [
                .. group.Members.Select(member => new ConsumerGroupDescribeResponse.Member
                {
                    MemberId = member.Id,
                    InstanceId = member.Metadata.InstanceId,
                    RackId = member.Metadata.RackId,
                    MemberEpoch = member.Current.Epoch,
                    ClientId = member.Metadata.ClientId,
                    ClientHost = member.Metadata.ClientHost,
                    SubscribedTopicNames = [.. member.Metadata.Topics],
                    SubscribedTopicRegex = member.Metadata.Pattern,
                    Assignment = WithTopicNames(member.Current.Assigned),
                    TargetAssignment = WithTopicNames(member.Target),
                    MemberType = member.IsClassic ? ClassicMember : ConsumerProtocolMember,
                }),
            ],
        };

    /// <summary>Adds topic names to partitions. Deleted topics are omitted.</summary>
    private ConsumerGroupDescribeResponse.Assignment WithTopicNames(PartitionSet partitions)
    {
        var assignment = new ConsumerGroupDescribeResponse.Assignment();
        foreach (var row in partitions.ByTopic())
        {
            if (!context.Topics.TryGet(row.TopicId, out var topic))
                continue;
            assignment.TopicPartitions.Add(
                new ConsumerGroupDescribeResponse.TopicPartitions
                {
                    TopicId = row.TopicId,
                    TopicName = topic.Name,
                    Partitions = row.Partitions,
                }
            );
        }

        return assignment;
    }
}
