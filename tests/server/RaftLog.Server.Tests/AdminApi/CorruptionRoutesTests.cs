using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.Tests.Integration;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Listing and discarding corrupt ranges.</summary>
public sealed class CorruptionRoutesTests
{
    private const string Discard = $"{CorruptTopic.Ranges}/discard";
    private const string OneToThree = """{"ranges":[{"firstOffset":"1","endOffset":"3"}]}""";

    [Fact]
    public async Task A_discard_removes_exactly_the_listed_offsets_and_is_audited()
    {
        await using var topic = await CorruptAsync(brokers: 1);
        await topic.StartAsync(1);
        using var api = new ApiClient(topic.Nodes[1]);
        var range = Assert.Single((await topic.FindAsync(CorruptRangeState.Lost, 1)).Ranges);
        Assert.Equal((1, 3, 2), (range.FirstOffset.Value, range.EndOffset.Value, range.Records));

        var plan = await api.PostAsync<DiscardReceipt>(
            Discard,
            """{"ranges":[{"firstOffset":1,"endOffset":3,"state":"lost"}],"dryRun":true}"""
        );
        Assert.Equal((false, 2), (plan.IsApplied, Assert.Single(plan.Ranges).Records));
        Assert.Equal(ErrorCode.CorruptMessage, (await topic.FetchAsync(1)).ErrorCode);
        Assert.False(topic.Nodes.Log.HasMessage("discard corrupt ranges"));

        Assert.True((await api.SendAsync(Discard, OneToThree)).As<DiscardReceipt>().IsApplied);

        // The discard reopens the replica, which serves records only after its election.
        Assert.Equal(["first", "last"], (await topic.FetchAsync(0, maxWaitMs: 20_000)).Values());
        Assert.Empty((await api.GetAsync<CorruptRangeList>(CorruptTopic.Ranges)).Ranges);
        Assert.True(
            topic.Nodes.Log.HasMessage("DeleteRecords partition t-0 (discard corrupt ranges: offsets 1 to 2): None")
        );
        (await api.SendAsync(Discard, OneToThree)).AssertProblem(
            409,
            "no corrupt range that is exactly offsets 1 to 2"
        );
    }

    [Fact]
    public async Task A_request_that_does_not_match_the_list_discards_nothing()
    {
        await using var topic = await CorruptAsync(brokers: 1);
        await topic.StartAsync(1);
        using var api = new ApiClient(topic.Nodes[1]);
        await topic.FindAsync(CorruptRangeState.Lost, 1);

        (await api.SendAsync(Discard, """{"ranges":[{"firstOffset":0,"endOffset":3}]}""")).AssertProblem(
            409,
            "exactly offsets 0 to 2"
        );
        (await api.SendAsync(Discard, """{"ranges":[{"firstOffset":1,"endOffset":2}]}""")).AssertProblem(
            409,
            "exactly offset 1"
        );
        (
            await api.SendAsync(
                Discard,
                """{"ranges":[{"firstOffset":1,"endOffset":3},{"firstOffset":3,"endOffset":4}]}"""
            )
        ).AssertProblem(409, "exactly offset 3");
        foreach (
            var ranges in (string[])
                ["[]", "[null]", """[{"firstOffset":3,"endOffset":1}]""", """[{"firstOffset":-1,"endOffset":1}]"""]
        )
            (await api.SendAsync(Discard, $$"""{"ranges":{{ranges}}}""")).AssertProblem(400, "at least one range");
        (await api.SendAsync(Discard, "{}")).AssertProblem(400, "ranges (required)");
        (await api.SendAsync("topics/t/partitions/1/corrupt-ranges/discard", OneToThree)).AssertProblem(
            404,
            "no partition 1"
        );

        Assert.Equal(ErrorCode.CorruptMessage, (await topic.FetchAsync(1)).ErrorCode);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_discard_waits_for_every_replica_and_works_through_a_follower()
    {
        await using var topic = await CorruptAsync(brokers: 3);
        await topic.StartAsync(1, 2);
        using var api = new ApiClient(topic.Nodes[1]);

        // The other running broker is awaited too, until it has responded.
        await BrokerCluster.EventuallyAsync(async () =>
            Assert.Single((await topic.FindAsync(CorruptRangeState.AwaitingReplicas, 1)).Ranges).AwaitedBrokers is [3]
        );
        await BrokerCluster.EventuallyAsync(async () =>
            (await api.SettledAsync(Discard, OneToThree)).Text.Contains("Start broker 3", StringComparison.Ordinal)
        );

        await topic.StartAsync(3);
        await BrokerCluster.EventuallyAsync(async () =>
        {
            var leader = (await topic.FindAsync(CorruptRangeState.Lost, 1)).Leader;
            using var follower = new ApiClient(topic.Nodes[(leader % 3) + 1]);
            return (await follower.SendAsync(Discard, OneToThree)).Status == System.Net.HttpStatusCode.OK;
        });

        await BrokerCluster.EventuallyAsync(async () =>
            await topic.FetchAsync(1) is { ErrorCode: ErrorCode.None } fetched && fetched.Values() is ["last"]
        );
    }

    private static async Task<CorruptTopic> CorruptAsync(int brokers)
    {
        var topic = await CorruptTopic.CreateAsync(brokers);
        await topic.ProduceAsync("a=first", $"b={CorruptTopic.Marked} c=neighbour", "d=last");
        await topic.StopAndCorruptAsync();
        return topic;
    }
}
