using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class LeaderElectionTests
{
    [Fact]
    public void A_leader_that_is_not_the_preferred_one_hands_over_to_it()
    {
        var controller = LedBy(2);

        var result = Elect(controller);

        Assert.Equal(ErrorCode.None, result.Error);
        Assert.Equal(
            new LeadershipTransfer(controller.Topic("t").GroupOf(0), new NodeId(2), new Term(3), new NodeId(1)),
            result.Transfer
        );
    }

    [Fact]
    public void Nothing_is_done_when_the_preferred_leader_leads()
    {
        var result = Elect(LedBy(1));

        Controller.AssertRefused(
            ErrorCode.ElectionNotNeeded,
            "Leader election not needed for topic partition.",
            result.Error,
            result.Message
        );
    }

    [Theory]
    [InlineData("fenced")]
    [InlineData("gone")]
    [InlineData("behind")]
    [InlineData("learning")]
    [InlineData("leaderless")]
    public void A_preferred_leader_that_cannot_lead_is_not_elected(string why)
    {
        var controller = LedBy(2);
        if (why == "fenced")
            controller.Run(controller.Machine.DecideFenceBroker(new NodeId(1), fenced: true));
        else if (why == "gone")
            controller.Run(controller.Machine.DecideUnregisterBroker(new NodeId(1)));
        else if (why == "behind")
            controller.Report(2, "t", 0, epoch: 3, [1, 2, 3], inSync: [2, 3], index: 2);
        else if (why == "learning")
            controller.Report(2, "t", 0, epoch: 3, [2, 3], learners: [1], index: 2);
        else
            controller.Run(controller.Machine.DecideFenceBroker(new NodeId(2), fenced: true));

        var result = Elect(controller);

        Controller.AssertRefused(
            ErrorCode.PreferredLeaderNotAvailable,
            "The preferred leader was not available.",
            result.Error,
            result.Message
        );
    }

    [Fact]
    public void Unknown_partitions_are_named()
    {
        var machine = LedBy(2).Machine;

        var results = machine.DecideElectLeaders([("u", 0), ("t", 5)]).Result;

        Assert.Equal(["No such topic as u", "No such partition as t-5"], results.Select(static r => r.Message));
        Assert.All(results, static r => Assert.Equal(ErrorCode.UnknownTopicOrPartition, r.Error));
    }

    [Fact]
    public void Electing_all_partitions_returns_only_those_that_need_an_election()
    {
        var controller = LedBy(2);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("u", [3, 1])], false));
        controller.Report(3, "u", 0, epoch: 1, [3, 1]);

        var all = controller.Machine.DecideElectLeaders(null).Result;

        Assert.Equal("t", Assert.Single(all).Topic);
    }

    private static ElectionResult Elect(Controller controller) =>
        controller.Machine.DecideElectLeaders([("t", 0)]).Result.Single();

    private static Controller LedBy(int leader)
    {
        var controller = new Controller(4);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1, 2, 3])], false));
        controller.Report(leader, "t", 0, epoch: 3, [1, 2, 3]);
        return controller;
    }
}
