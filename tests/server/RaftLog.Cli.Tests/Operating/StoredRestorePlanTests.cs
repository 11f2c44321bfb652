using RaftLog.Server.Cluster.Backup;
using static RaftLog.Cli.Tests.Operating.RestoreSteps;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>A restore can outlast an upgrade, so replicas must still follow the plan of an earlier release.</summary>
public class StoredRestorePlanTests
{
    [Fact]
    public async Task Replicas_derive_the_rewinds_that_a_plan_of_level_8_lacks()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("topic delete orders --yes");
            await scene.DoAsync("topic create orders --partitions 3");
            await scene.DoAsync("produce orders --partition 0", "new\nnew\n");
            await UploadAsync(scene, scene.Orders);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);
        TaskCompletionSource rewritten = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var planned = HoldAfterPlanAsync(store, rewritten.Task);
        var restore = live.PlainAdministrator().DoAsync("cluster restore");
        await planned;
        store.Store.Intercept = null;
        var client = live.Cluster[1].Server!.Member.Backup!.Storage.Client;
        var key = store.Store.Objects.Keys.Single(static each => Path.GetExtension(each) == ".plan");
        await (await RestorePlan.ReadAsync(client, key) with { OffsetBatches = null }).WriteAsync(client, key);

        rewritten.SetResult();
        await restore;

        var offsets = await live.Client.Admin.ListGroupOffsetsAsync(
            lost.Billing,
            TestContext.Current.CancellationToken
        );
        Assert.Equal([0, 0, 0], offsets.Values);
    }
}
