using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster.Controller;

namespace RaftLog.Server.Tests.Cluster;

public sealed class LeaderReportsTests
{
    /// <summary>
    /// Found by a chaos run: the ISR shrank and expanded before this broker's metadata showed the shrink. The expansion
    /// looked already reported and was never sent, so clients saw the replica as out of sync.
    /// </summary>
    [Fact]
    public void A_report_is_identified_by_its_number_and_not_by_its_content()
    {
        var cluster = new TestClusterMetadata();
        foreach (var id in (int[])[2, 3, 4])
            cluster.Register(id);
        cluster.CreateOn("t", [2, 3, 4]);
        cluster.Report("t", 0, leader: 3, epoch: 7);
        var topic = cluster.Image.TopicsByName["t"];
        var state = topic.Partitions[0].State;
        var first = new PartitionReport(
            topic.GroupOf(0),
            state.Leader,
            state.LeaderEpoch,
            state.InSync,
            [],
            [],
            state.ConfigurationIndex,
            state.ReportNumber
        );

        Assert.True(LeaderReports.IsKnown(cluster.Image, first));
        Assert.False(LeaderReports.IsKnown(cluster.Image, first with { Number = first.Number + 2 }));
        Assert.False(LeaderReports.IsKnown(cluster.Image, first with { Term = new Term(8), Number = 1 }));
        Assert.False(LeaderReports.IsKnown(cluster.Image, first with { Leader = new NodeId(2) }));
    }
}
