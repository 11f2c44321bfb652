using RaftLog.Primitives;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Backs up and restores whole clusters with the CLI.</summary>
public class BackupTests(LiveCluster shared)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>
    /// Puts the backup of another cluster into the scenario's store, and empties the scenario's cluster.
    /// </summary>
    internal static async Task<IAsyncDisposable?> LoseClusterAsync(CliScenario scene)
    {
        await using var lost = await LiveCluster.StartAsync(1, store: scene.Live.Store);
        await BackUpAsync(await CliScenario.SetAsync(lost));
        await scene.DoAsync("topic delete orders --yes");
        return null;
    }

    internal static async Task<IAsyncDisposable?> BackUpAsync(CliScenario scene)
    {
        await scene.Shell.UntilAsync("cluster backup", static outcome => outcome.ExitCode == ExitCode.Success);
        return null;
    }

    [Fact]
    public Task A_single_broker_is_restored_with_topics_users_acls_and_offsets() => RestoreAsync(brokers: 1);

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public Task Three_brokers_are_restored_with_topics_users_acls_and_offsets() => RestoreAsync(brokers: 3);

    [Fact]
    public async Task Backup_replaces_a_corrupt_object_and_explain_names_an_outage()
    {
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await BackUpAsync(scene);

        var (key, content) = store.Store.Objects.First(static each =>
            each.Key.EndsWith(".log", StringComparison.Ordinal)
        );
        content[70] ^= 1;
        await scene.DoAsync("cluster backup --quick");
        Assert.Same(content, store.Store.Objects[key]);
        await BackUpAsync(scene);
        await using (var drill = await LiveCluster.StartAsync(1, store: store))
            await drill.PlainAdministrator().DoAsync("cluster restore --dry-run");

        store.IsDown = true;
        await scene.DoAsync("produce orders", "accepted\n");
        (await scene.RunAsync("cluster backup")).Fails(ExitCode.CannotConnect, "object store is down");
        foreach (var command in (string[])["cluster health", "explain partition orders/0"])
        {
            await scene.Shell.UntilAsync(scene.Own($"{command} -o json"), static outcome =>
                outcome.Out.Contains("tieringFails", StringComparison.Ordinal)
            );
        }
    }

    [Fact]
    public async Task Health_reports_evicted_records_on_a_broker_without_an_object_store()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("topic restore orders --as payments");

        await live.Cluster[1].StopAsync();
        live.Options[0].Tiering = new();
        await live.Cluster[1].StartAgainAsync(Ct);

        await scene.Shell.UntilAsync("cluster health", static outcome =>
            outcome.Out.Contains("no tiering.url", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Contradictory_topic_configs_are_rejected()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -c remote.storage.enable=true -c retention.ms=1000");

        Assert.Contains(
            "must not exceed retention.ms",
            (await scene.RunAsync("topic config set orders local.retention.ms=2000")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "remote.log.copy.disable",
            (await scene.RunAsync("topic config set orders remote.storage.enable=false")).Error,
            StringComparison.Ordinal
        );
        await scene.DoAsync(
            "topic config set orders remote.storage.enable=false remote.log.delete.on.disable=true --yes"
        );
        Assert.Contains(scene.Orders, (await scene.DoAsync("cluster backup")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_without_a_store_names_the_missing_key() =>
        (await shared.PlainAdministrator().RunAsync("cluster backup")).Fails(ExitCode.Conflict, "tiering.url");

    private static async Task RestoreAsync(int brokers)
    {
        var store = new TestObjectStore();
        CliScenario lost;
        await using (var source = await LiveCluster.StartAsync(brokers, isSteady: true, store))
        {
            lost = await CliScenario.SetAsync(source);
            await lost.DoAsync("user add alice", "a-long-password\n");
            await lost.DoAsync("acl add --user alice --producer --topic orders");
            await lost.DoAsync("topic config set orders max.message.bytes=54321");
            await lost.DoAsync($"topic create payments -r {Math.Min(brokers, 2)} -c cleanup.policy=compact");
            await lost.DoAsync("group config set mailers share.record.lock.duration.ms=43210");
            await lost.DoAsync("produce payments --key k", "paid\n");
            await source.Client.Admin.AlterGroupOffsetsAsync(
                lost.Billing,
                new Dictionary<TopicPartition, long> { [new(lost.Orders, 2)] = 99 },
                Ct
            );
            await BackUpAsync(lost);
        }

        await using var target = await LiveCluster.StartAsync(brokers, isSteady: true, store);
        var shell = target.PlainAdministrator();
        async Task<string> OutputOf(string line) => (await shell.DoAsync(lost.Own(line))).Out;
        await shell.DoAsync("topic create early");
        (await shell.RunAsync("cluster restore")).Fails(ExitCode.Conflict, "already has topic 'early'");
        await shell.DoAsync("topic delete early --yes");
        Assert.Contains(lost.Orders, await OutputOf("cluster restore --dry-run"), StringComparison.Ordinal);
        Assert.DoesNotContain(lost.Orders, await OutputOf("topic list"), StringComparison.Ordinal);

        await shell.DoAsync("cluster restore");

        await shell.DoAsync(lost.Own("produce orders --partition 0"), "new\n");
        Assert.Equal("order 0\norder 3\nnew\n", await OutputOf("consume orders -p 0 --until end"));
        Assert.Equal(
            "order 4\n",
            await OutputOf($"consume orders -p 1 --from {DisplayFormat.Time(CliScenario.Dawn.AddHours(2))} --until end")
        );
        Assert.Equal("paid\n", await OutputOf("consume payments --until end"));
        Assert.Contains("54321", await OutputOf("topic describe orders"), StringComparison.Ordinal);
        Assert.Contains("43210", await OutputOf("group config get mailers"), StringComparison.Ordinal);
        Assert.Contains(lost.Own("alice"), await OutputOf("user list"), StringComparison.Ordinal);
        Assert.Contains(lost.Own("alice"), await OutputOf("acl list"), StringComparison.Ordinal);
        Assert.Equal(
            [1, 1, 2],
            (await target.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct))
                .OrderBy(static each => each.Key.Partition)
                .Select(static each => each.Value)
        );
        await shell.DoAsync("cluster restore --take-over --yes");
        await BackUpAsync(new CliScenario(target));
    }
}
