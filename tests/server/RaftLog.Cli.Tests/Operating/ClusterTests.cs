using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

[Slow(SlowBecause.RealTime)]
public class ClusterTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Status_and_raft_show_every_broker()
    {
        var shell = live.Administrator();

        var status = await shell.DoAsync("cluster status");
        var raft = (await shell.DoAsync("cluster raft -o json")).Item;

        Assert.Contains("ID ADDRESS STATE VOTES LEADERS REPLICAS SIZE FREE", status.Rows);
        Assert.All(live.LoginServers.Split(','), address =>
            Assert.Contains(address, status.Out, StringComparison.Ordinal)
        );
        Assert.Equal(
            ["leader", "voter", "voter"],
            raft.GetProperty("members").EnumerateArray().Select(static m => m.GetProperty("role").GetString()).Order()
        );
    }

    [Fact]
    public async Task The_totals_in_the_status_include_internal_topics()
    {
        var scene = await CliScenario.SetAsync(live);

        var status = (await scene.DoAsync("cluster status -o json")).Item;

        Assert.True(status.GetProperty("topics").GetInt32() > status.GetProperty("userTopics").GetInt32());
        Assert.True(status.GetProperty("partitions").GetInt32() > status.GetProperty("userPartitions").GetInt32());
    }

    [Fact]
    public async Task Unsafe_operations_are_rejected_with_the_next_step()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        var removal = await scene.Shell.UntilAsync("cluster node remove 3 --yes", static outcome =>
            !outcome.Error.Contains("raftlog cluster health", StringComparison.Ordinal)
        );
        removal.Fails(ExitCode.Conflict, "raftlog cluster node drain 3");
        (await scene.RunAsync("cluster node drain 9 --yes")).Fails(ExitCode.NotFound, "The broker ids are 1, 2, 3.");
        (await scene.RunAsync("cluster node drain three")).Fails(ExitCode.UsageError, "a whole number");
        (await scene.RunAsync("cluster rebalance --replicas 2")).Fails(ExitCode.UsageError, "needs a --topic");
        (await scene.RunAsync("cluster rebalance --topic orders --replicas 4 --yes")).Fails(
            ExitCode.Conflict,
            "Nothing was changed."
        );
        (await scene.RunAsync("cluster features upgrade group.version=0 --yes")).Fails(
            ExitCode.Failed,
            "is at level 1"
        );
        (await scene.RunAsync("cluster features upgrade warp --yes")).Fails(ExitCode.NotFound, "group.version");
    }

    [Fact]
    public async Task Draining_a_broker_requires_access_to_all_topics()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --cluster --operation alter");

        var outcome = await alice.UntilAsync("cluster node drain 3 --dry-run", static outcome =>
            outcome.ExitCode != ExitCode.Conflict
        );

        outcome.Fails(ExitCode.NotAuthorized, "that you are not authorized to describe");
    }

    /// <summary>Only DescribeLogDirs reveals topics that the user is not authorized to see.</summary>
    [Fact]
    public async Task Drain_is_rejected_while_a_live_broker_does_not_report_its_replicas()
    {
        await using var own = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(own);
        await scene.DoAsync("topic create orders -p 3 -r 1");
        var before = await ReplicasAsync(scene);
        own.Cluster[2].Faults.LoseNextAnswer("DescribeLogDirs", times: int.MaxValue);

        // An election also blocks the drain, and is reported first.
        var rejection = await scene.Shell.UntilAsync("cluster node drain 3 --yes", static outcome =>
            outcome.ExitCode != ExitCode.Conflict
            || outcome.Error.Contains("Broker 2 did not report", StringComparison.Ordinal)
        );

        rejection.Fails(
            ExitCode.Conflict,
            "Nothing was changed.",
            "Broker 2 did not report its replicas within 5 s.",
            "raftlog cluster health"
        );
        Assert.Equal(before, await ReplicasAsync(scene));
        await own.Cluster[2].Faults.HealAsync();
        await OperatorScenario.ChangeAsync(scene, "cluster node drain 3 --dry-run");
    }

    [Fact]
    public async Task A_broker_leaves_and_no_record_is_lost()
    {
        await using var own = await LiveCluster.StartAsync(4);
        var scene = await CliScenario.SetAsync(own, hasGroup: false);
        await OperatorScenario.ChangeAsync(scene, "cluster rebalance --yes");
        var before = await ReplicasAsync(scene);

        var preview = await OperatorScenario.ChangeAsync(scene, "cluster node drain 4 --dry-run");
        Assert.Contains("TOPIC PARTITION FROM TO WITNESS COPY", preview.Rows);
        Assert.Equal(before, await ReplicasAsync(scene));

        await OperatorScenario.ChangeAsync(scene, "cluster node drain 4 --yes");
        Assert.DoesNotContain('4', await ReplicasAsync(scene));
        await scene.Shell.UntilAsync("cluster raft", static raft =>
            raft.Rows.Any(static row => row.StartsWith("4 observer", StringComparison.Ordinal))
        );
        await scene.Shell.UntilAsync("cluster node remove 4 --dry-run", static outcome =>
            outcome.Error.Contains("The broker is running", StringComparison.Ordinal)
        );
        await OperatorScenario.ChangeAsync(scene, "cluster node promote 4 --yes");

        await OperatorScenario.StopAsync(scene, 4);
        Assert.Contains(
            "warning: Broker 4 is down or unreachable.",
            (await scene.RunAsync("cluster health")).Expect(ExitCode.Failed).Lines
        );
        Assert.Equal(
            4,
            (await scene.RunAsync("debug ping -o json")).Fails(ExitCode.CannotConnect, "Broker 4").Items.Length
        );
        (await scene.RunAsync("cluster rebalance --yes")).Fails(ExitCode.Conflict, "Nothing was changed.");
        Assert.Contains("broker-4-configs.json The broker is down.", (await scene.DoAsync("debug bundle")).Rows);

        var removal = await OperatorScenario.ChangeAsync(scene, "cluster node remove 4 --yes -o json");
        Assert.Equal(3, removal.Items[0].GetProperty("vote").GetProperty("voters").GetInt32());
        await scene.DoAsync("cluster health --wait");
        Assert.Equal(["1", "2", "3"], (await scene.DoAsync("cluster nodes -q")).Lines);
        Assert.Equal(6, (await scene.DoAsync("bench consume orders -o json")).Item.GetProperty("records").GetInt32());
    }

    [Fact]
    public async Task A_topic_on_one_broker_gets_more_replicas_and_leaders_everywhere()
    {
        var scene = new CliScenario(live);
        var admin = live.Client.Admin;
        await admin.CreateTopicAsync(new(scene.Orders) { Partitions = 3, ReplicationFactor = 1 }, ct: Ct);
        await admin.ReassignPartitionsAsync(
            Enumerable
                .Range(0, 3)
                .ToDictionary(p => new TopicPartition(scene.Orders, p), static IReadOnlyList<int> (_) => [1]),
            Ct
        );
        await scene.SettleAsync();

        await OperatorScenario.ChangeAsync(scene, "cluster rebalance --topic orders --replicas 3 --yes");

        var partitions = (await admin.DescribeTopicAsync(scene.Orders, Ct)).Partitions;
        Assert.Equal(
            [(1, 3), (2, 3), (3, 3)],
            partitions.Select(static p => (p.Replicas[0], p.Replicas.Count)).Order()
        );
        await scene.Shell.UntilAsync(scene.Own("cluster rebalance --topic orders --yes"), static again =>
            again.Out.Contains("already", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_pending_reassignment_is_listed_and_cancelled()
    {
        await using var own = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(own);
        await OperatorScenario.StopAsync(scene, 3);
        await own.Client.Admin.CreateTopicAsync(new(scene.Orders) { Partitions = 1, ReplicationFactor = 1 }, ct: Ct);
        await own.Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [new(scene.Orders, 0)] = [3] },
            Ct
        );

        var move = Assert.Single((await scene.DoAsync("cluster reassignments list -o json")).Items);
        await scene.DoAsync("cluster reassignments cancel --yes");

        Assert.Equal(3, move.GetProperty("adding")[0].GetInt32());
        await scene.Shell.UntilAsync("cluster reassignments list", static left =>
            left.Error.Contains("No reassignments are in progress.", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_feature_is_raised_to_its_highest_level_and_not_by_a_dry_run()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var scene = new CliScenario(own);
        await own.Cluster[1]
            .Server!.Member.Metadata.DecideAsync(
                static machine => machine.DecideUpdateFeatures([new FeatureUpdate("transaction.version", 0)], false),
                Ct
            );

        await scene.DoAsync("cluster features upgrade transaction.version --dry-run");
        Assert.Contains("transaction.version 0 0 2", (await scene.DoAsync("cluster features list")).Rows);
        await scene.DoAsync("cluster features upgrade transaction.version --yes");

        Assert.Contains("transaction.version 2 0 2", (await scene.DoAsync("cluster features list")).Rows);
    }

    private static async Task<string> ReplicasAsync(CliScenario scene) =>
        string.Join(
            ' ',
            (await scene.Live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Partitions.Select(static partition =>
                string.Join(',', partition.Replicas)
            )
        );
}
