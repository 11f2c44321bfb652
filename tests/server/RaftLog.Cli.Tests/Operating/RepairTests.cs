using RaftLog.Cli.Tests.Explaining;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>An operator drains brokers, and repairs a cluster that has lost brokers.</summary>
[Slow(SlowBecause.RealTime)]
public class RepairTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("cluster node drain 4 --yes")]
    [InlineData("cluster rebalance --yes")]
    public async Task The_replicas_of_a_broker_that_was_removed_by_force_are_recreated(string repair)
    {
        await using var live = await LiveCluster.StartAsync(4);
        var scene = new CliScenario(live);
        await CreateAsync(scene, scene.Orders, 4, 1, 2);
        await OperatorScenario.StopAsync(scene, 4);
        await OperatorScenario.ChangeAsync(scene, "cluster node remove 4 --force --yes");

        await OperatorScenario.ChangeAsync(scene, repair);

        Assert.Equal([1, 2, 3], (await ReplicasAsync(scene, scene.Orders)).Order());
    }

    [Fact]
    public async Task A_drain_fails_if_the_broker_gets_a_new_replica_meanwhile()
    {
        await using var live = await LiveCluster.StartAsync(4);
        var scene = new CliScenario(live);
        await CreateAsync(scene, scene.Orders, 4);

        // The drain waits for this reassignment, which cannot complete while its target is down.
        await OperatorScenario.StopAsync(scene, 2);
        await ReassignAsync(scene, scene.Orders, 2);
        await OperatorScenario.ChangeAsync(scene, "cluster node drain 4 --dry-run");
        var drain = scene.Shell.Start("cluster node drain 4 --yes");
        await drain.WaitForTextAsync("The reassignments continue");
        await scene.DoAsync("topic create payments -p 3 -r 1");
        await live.Cluster[2].StartAgainAsync(Ct);

        (await drain.Ended).Fails(ExitCode.Conflict, "Broker 4 is not drained yet.", $"{scene.Payments}-");
    }

    [Fact]
    public async Task A_drain_succeeds_if_its_replicas_end_on_other_brokers_than_planned()
    {
        await using var live = await LiveCluster.StartAsync(4);
        var scene = new CliScenario(live);
        await CreateAsync(scene, scene.Orders, 4);
        await OperatorScenario.StopAsync(scene, 2);
        await ReassignAsync(scene, scene.Orders, 2);
        await OperatorScenario.ChangeAsync(scene, "cluster node drain 4 --dry-run");
        var drain = scene.Shell.Start("cluster node drain 4 --yes");
        await drain.WaitForTextAsync("The reassignments continue");

        await ReassignAsync(scene, scene.Orders, 3);

        Assert.Contains("Broker 4 is drained.", (await drain.Ended).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancelling_skips_a_refill_and_explain_does_not_suggest_it()
    {
        await using var live = await LiveCluster.StartAsync(5);
        var scene = new CliScenario(live);
        await CreateAsync(scene, scene.Orders, 1, 4, 5);
        await CreateAsync(scene, scene.Payments, 1);
        await OperatorScenario.StopAsync(scene, 4);
        await OperatorScenario.StopAsync(scene, 5);

        // Until broker 1 has stepped down, the election is not needed.
        await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}/0", "noMajority");
        var election = await OperatorScenario.ChangeAsync(scene, "partition elect-leader orders-0 --unclean --yes");
        Assert.Contains("elected", election.Out, StringComparison.Ordinal);
        Assert.Contains("Records starting at offset 0 may be lost.", election.Error, StringComparison.Ordinal);
        await ReassignAsync(scene, scene.Payments, 4);

        var blocked = await ExplainOutput.UntilAsync(scene.Shell, $"partition {scene.Orders}/0", static seen =>
            seen.Codes.Contains("moveBlocked")
        );
        var cancelled = await scene.DoAsync("cluster reassignments cancel --yes");

        Assert.Contains("Cancelled 1 reassignment.", cancelled.Out, StringComparison.Ordinal);
        Assert.Contains("1 partition is refilling", cancelled.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("cancel", blocked.Outcome.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_election_of_all_partitions_sums_up_the_internal_ones()
    {
        await using var live = await LiveCluster.StartAsync(5);
        var scene = new CliScenario(live);
        await CreateAsync(scene, scene.Orders, 1, 4, 5);
        await OperatorScenario.ChangeAsync(scene, "group seek billing -t orders --to start --yes");
        for (var index = 0; index < 2; index++)
            await OperatorScenario.ChangeAsync(
                scene,
                $"partition reassign __consumer_offsets-{index} --to 1,4,5 --yes"
            );
        await OperatorScenario.StopAsync(scene, 4);
        await OperatorScenario.StopAsync(scene, 5);
        foreach (var partition in new[] { $"{scene.Orders}/0", "__consumer_offsets/0", "__consumer_offsets/1" })
            await ExplainOutput.ByAsync(scene.Shell, $"partition {partition}", "noMajority");

        var election = await scene.DoAsync("partition elect-leader --all --unclean --yes");

        Assert.Contains(
            "partitions of __consumer_offsets: Their latest records may be lost.",
            election.Error,
            StringComparison.Ordinal
        );
        Assert.Contains(scene.Orders, election.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("__consumer_offsets", election.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_only_the_controller_cannot_reach_is_explained()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        var controller = (await live.Client.Admin.DescribeQuorumAsync(Ct)).Leader;
        var cutOff = (controller % 3) + 1;
        var bystander = (cutOff % 3) + 1;
        await CreateAsync(scene, scene.Orders, cutOff);
        scene.Shell.Variables["RAFTLOG_ADMIN_URL"] = $"http://{live.Cluster[bystander].Server!.AdminEndpoint}";

        live.Cluster.Cut(controller, cutOff);

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}/0", "leaderFenced");
        Assert.EndsWith("Client requests are rejected or blocked.", seen.Answer, StringComparison.Ordinal);
    }

    private static async Task CreateAsync(CliScenario scene, string topic, params int[] brokers)
    {
        await scene.CreateAsync(topic);
        await ReassignAsync(scene, topic, brokers);
        await Waiting.UntilAsync(async () => (await ReplicasAsync(scene, topic)).SequenceEqual(brokers));
        await scene.DoAsync("cluster health --wait");
    }

    private static async Task ReassignAsync(CliScenario scene, string topic, params int[] brokers)
    {
        await scene.Live.Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [new(topic, 0)] = brokers },
            Ct
        );
        await scene.SettleAsync();
    }

    private static async Task<IReadOnlyList<int>> ReplicasAsync(CliScenario scene, string topic) =>
        (await scene.Live.Client.Admin.DescribeTopicAsync(topic, Ct)).Partitions[0].Replicas;
}
