using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

public sealed class ShareAssignmentTests
{
    [Theory]
    [InlineData(3, 3, 3)]
    [InlineData(2, 100, 2)]
    [InlineData(200, 1, 200)]
    [InlineData(200, 100, 40)]
    [InlineData(3, 5000, 1)]
    public void Every_partition_has_all_members_up_to_the_limit_of_pairs(int members, int partitions, int expected)
    {
        var subscribers = Enumerable
            .Range(0, members)
            .ToDictionary(
                static i => $"m{i}",
                static _ => new ShareGroupMemberMetadataValue { SubscribedTopicNames = ["jobs"] }
            );

        var assignment = new ShareAssignment(subscribers, TestTopics.View(("jobs", partitions)));

        var assigned = subscribers.Keys.Select(member => assignment.Of(member).Partitions.ToArray()).ToList();
        Assert.All(assigned, Assert.NotEmpty);
        Assert.Equal(
            Enumerable.Repeat(expected, partitions),
            assigned.SelectMany(static each => each).CountBy(static each => each).Select(static each => each.Value)
        );
    }
}
