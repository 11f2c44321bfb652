using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

[Slow(SlowBecause.RealTime)]
public class MaintenanceTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_in_maintenance_leads_nothing_across_a_restart_until_the_mode_ends()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var id = (await live.Client.Admin.DescribeQuorumAsync(Ct)).Leader;
        var next = (id % 3) + 1;

        await OperatorScenario.ChangeAsync(scene, $"cluster maintenance enable {id} --wait");

        await ShowsAsync(scene, $"{id} yes 0 yes");
        Assert.Contains(
            $"info: Broker {id} is in maintenance mode.",
            (await scene.DoAsync("cluster health --wait")).Lines
        );
        (await scene.RunAsync($"cluster maintenance enable {next}")).Fails(ExitCode.Conflict, "Nothing was changed.");
        (await scene.RunAsync($"cluster restart-check {next}")).Expect(ExitCode.Failed);

        await live.Cluster[id].CrashAsync();
        await live.Cluster[id].StartAgainAsync(Ct);
        await ShowsAsync(scene, $"{id} yes 0 yes");

        await OperatorScenario.ChangeAsync(scene, $"cluster maintenance disable {id}");
        await ShowsAsync(scene, $"{id} no 1 yes");
        await scene.DoAsync("cluster restart-check --wait");
    }

    [Fact]
    public async Task The_restart_lease_blocks_the_other_brokers_until_its_holder_has_restarted()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation describe --cluster");
        (await scene.RunAsync("cluster restart-check --lease")).Fails(ExitCode.UsageError, "exactly one broker id");
        (await alice.RunAsync("cluster restart-check 2 --lease")).Fails(ExitCode.NotAuthorized, "Alter on the cluster");

        await scene.DoAsync("cluster restart-check 2 --lease --wait");

        var refused = (await scene.RunAsync("cluster restart-check 3 --lease -o json")).Expect(ExitCode.Failed);
        Assert.StartsWith(
            "broker 2 holds the restart lease",
            refused.Items[0].GetProperty("reason").GetString(),
            StringComparison.Ordinal
        );

        await live.Cluster[2].CrashAsync();
        await live.Cluster[2].StartAgainAsync(Ct);
        await scene.DoAsync("cluster restart-check 3 --lease --wait");
    }

    [Fact]
    public async Task No_broker_is_safe_to_stop_while_another_is_down()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await OperatorScenario.StopAsync(scene, 3);

        var check = (await scene.RunAsync("cluster restart-check -o json")).Expect(ExitCode.Failed);

        Assert.Equal([false, false, false], check.Items.Select(static each => each.GetProperty("safe").GetBoolean()));
        (await scene.RunAsync("cluster maintenance enable 2")).Fails(ExitCode.Conflict, "raftlog cluster health");
        (await scene.RunAsync("cluster restart-check 9")).Fails(ExitCode.NotFound, "no broker 9");
        await scene.DoAsync("cluster restart-check 3 --lease --wait");
        await OperatorScenario.ChangeAsync(scene, "cluster maintenance enable 3");
        await ShowsAsync(scene, "3 yes 0 no");
    }

    [Fact]
    public async Task A_broker_in_maintenance_leads_when_no_other_replica_can()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -p 1 -r 2");
        await scene.DoAsync("topic create payments -p 3 -r 1");
        var replicas = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Partitions[0].Replicas;
        var enabled = await OperatorScenario.ChangeAsync(scene, $"cluster maintenance enable {replicas[0]} --wait");
        Assert.Contains($"offline: {scene.Payments}-", enabled.Error, StringComparison.Ordinal);

        await live.Cluster[replicas[1]].CrashAsync();

        await ShowsAsync(scene, $"{replicas[0]} yes 2 no");
    }

    [Fact]
    public async Task The_restart_check_warns_of_single_replicas_in_topics_that_the_user_cannot_describe()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation describe --cluster");
        await scene.DoAsync("topic create orders -p 1 -r 3");
        await scene.DoAsync("topic create payments -p 3 -r 1");

        var check = await alice.UntilAsync("cluster restart-check 2 -o json", static outcome =>
            outcome.ExitCode == ExitCode.Success && outcome.Items[0].GetProperty("offlinePartitions").GetInt32() == 1
        );

        Assert.Contains($"offline: {scene.Payments}-", check.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_restart_check_warns_of_a_single_replica_whose_reassignment_waits_for_maintenance_mode()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -p 1 -r 1");
        var to = ((await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Partitions[0].Replicas[0] % 3) + 1;
        await OperatorScenario.ChangeAsync(scene, $"cluster maintenance enable {to} --wait");
        await live.Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [new(scene.Orders, 0)] = [to] },
            Ct
        );

        var check = await scene.Shell.UntilAsync($"cluster restart-check {to} -o json", static outcome =>
            outcome.ExitCode == ExitCode.Success && outcome.Items[0].GetProperty("offlinePartitions").GetInt32() == 1
        );

        Assert.Contains($"offline: {scene.Orders}-0", check.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_restart_check_warns_if_min_insync_replicas_needs_every_replica()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -p 1 -r 3 --config min.insync.replicas=2");
        await scene.DoAsync("topic create payments -p 1 -r 3 --config min.insync.replicas=3");

        var check = await scene.DoAsync("cluster restart-check 2 --wait -o json");

        Assert.Contains($"needs every replica: {scene.Payments}-0.", check.Error, StringComparison.Ordinal);
        Assert.Equal(1, check.Items[0].GetProperty("underMinIsrPartitions").GetInt32());
    }

    [Fact]
    public async Task The_balancer_refills_a_drained_broker_only_after_it_is_included()
    {
        await using var live = await LiveCluster.StartAsync(4);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await OperatorScenario.ChangeAsync(scene, "cluster balancer enable --reassignments-max 2");

        await OperatorScenario.ChangeAsync(scene, "cluster node drain 4 --yes");
        await scene.Shell.UntilAsync("cluster balancer status", static status =>
            status.Rows.Contains("STATE balanced") && status.Rows.Contains("EXCLUDED 4")
        );
        Assert.Equal(0, ReplicasOfFourth(await scene.DoAsync("cluster nodes -o json")));

        await OperatorScenario.ChangeAsync(scene, "cluster balancer include 4");
        await scene.Shell.UntilAsync("cluster nodes -o json", static nodes => ReplicasOfFourth(nodes) == 2);

        static int ReplicasOfFourth(Outcome nodes) => nodes.Items[3].GetProperty("replicas").GetInt32();
    }

    private static Task<Outcome> ShowsAsync(CliScenario scene, string row) =>
        scene.Shell.UntilAsync("cluster maintenance status", status => status.Rows.Contains(row));
}
