using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

public sealed class ShareAssignmentTests
{
    [Theory]
    [InlineData("raftlog-dotnet", 3, 3, 3)]
    [InlineData("raftlog-dotnet", 2, 100, 2)]
    [InlineData("raftlog-dotnet", 200, 1, 200)]
    [InlineData("raftlog-dotnet", 200, 100, 40, 42)]
    [InlineData("raftlog-dotnet", 3, 5000, 1)]
    [InlineData("apache-kafka-java", 3, 3, 1)]
    [InlineData("librdkafka", 2, 100, 1)]
    [InlineData(null, 7, 3, 3)]
    public void Only_the_own_client_gets_all_partitions_up_to_the_limit_of_pairs(
        string? software,
        int members,
        int partitions,
        int sharing,
        int? sharingMax = null
    )
    {
        var subscribers = Enumerable
            .Range(0, members)
            .ToDictionary(
                static i => $"m{i}",
                static _ => new ShareGroupMemberMetadataValue { SubscribedTopicNames = ["jobs"] }
            );

        var assignment = new ShareAssignment(subscribers, TestTopics.View(("jobs", partitions)));

        var assigned = subscribers.Keys.Select(member => assignment.Of(member, software).Partitions.ToArray()).ToList();
        Assert.All(assigned, Assert.NotEmpty);
        var counts = assigned.SelectMany(static each => each).CountBy(static each => each).ToList();
        Assert.Equal(partitions, counts.Count);
        Assert.All(counts, count => Assert.InRange(count.Value, sharing, sharingMax ?? sharing));
    }
}
