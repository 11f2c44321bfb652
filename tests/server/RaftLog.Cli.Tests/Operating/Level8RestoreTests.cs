using RaftLog.Configs;
using RaftLog.Testing;
using static RaftLog.Cli.Tests.Operating.RestoreSteps;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>The groups' offsets in the restores of a cluster whose format level has no branches.</summary>
public class Level8RestoreTests
{
    private const int Level = ClusterFeatures.BranchLevel - 1;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_active_group_rejects_a_replacement_and_its_dry_run()
    {
        await using var live = await StartAsync(new());
        var scene = await BackedUpAsync(live);
        await using var consumer = live.Client.CreateConsumer<string, string>(
            new() { GroupId = scene.Billing, Topics = [scene.Orders] }
        );
        await using var batches = consumer.ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);
        Assert.True(await batches.MoveNextAsync());

        (await scene.RunAsync("topic restore orders --replace --dry-run")).Fails(ExitCode.Conflict, "is active");
        (await scene.RunAsync("topic restore orders --replace --yes")).Fails(ExitCode.Conflict, "is active");
    }

    [Fact]
    public async Task A_consumer_that_starts_during_a_replacement_costs_no_other_group_its_offsets()
    {
        var store = new TestObjectStore();
        await using var live = await StartAsync(store);
        var scene = await BackedUpAsync(live);
        var (admin, shipping) = (live.Client.Admin, scene.Own("shipping"));
        await admin.AlterGroupOffsetsAsync(shipping, await admin.ListGroupOffsetsAsync(scene.Billing, Ct), Ct);
        TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var planned = HoldAfterPlanAsync(store, joined.Task);
        var restore = scene.RunAsync("topic restore orders --replace --yes");
        await planned;
        await using var consumer = live.Client.CreateConsumer<string, string>(
            new() { GroupId = scene.Billing, Topics = [scene.Orders] }
        );
        await using var batches = consumer.ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);
        Assert.True(await batches.MoveNextAsync());

        joined.SetResult();
        var outcome = await restore;

        Assert.Equal([1, 1, 1], (await admin.ListGroupOffsetsAsync(shipping, Ct)).Values);
        outcome.Fails(ExitCode.Failed, "was replaced", scene.Billing);
    }

    [Fact]
    public async Task An_interrupted_replacement_warns_that_it_may_take_effect()
    {
        var store = new TestObjectStore();
        await using var live = await StartAsync(store);
        var scene = await BackedUpAsync(live);
        TaskCompletionSource interrupted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var planned = HoldAfterPlanAsync(store, interrupted.Task);
        var restore = scene.Shell.Start(scene.Own("topic restore orders --replace --yes"));
        await planned;

        var outcome = await restore.InterruptAsync();
        interrupted.SetResult();

        outcome.Expect(ExitCode.Interrupted);
        Assert.Contains("may still take effect. If it does, the groups lose", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_copy_that_replaces_a_queue_warns_that_the_share_group_has_no_state()
    {
        await using var live = await StartAsync(new());
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        var inPlace = await scene.DoAsync("topic restore orders --replace --yes");
        await scene.CreateAsync(scene.Payments);
        await scene.DoAsync("produce payments", "payment\n");

        var copied = await scene.DoAsync("topic restore payments --as orders --replace --yes");

        Assert.DoesNotContain("have no state", inPlace.Error, StringComparison.Ordinal);
        Assert.Contains(scene.Own("skip or repeat its records: mailers"), copied.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("describe", "describe")]
    [InlineData("describe", "read")]
    [InlineData("read", "describe")]
    [InlineData("read", null)]
    public async Task A_user_that_cannot_keep_the_offsets_replaces_nothing(string onGroup, string? onTopic)
    {
        await using var live = await StartAsync(new());
        var scene = await BackedUpAsync(live);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation alter --cluster");
        await scene.DoAsync($"acl add --user alice --operation {onGroup} --group billing");
        if (onTopic is not null)
            await scene.DoAsync($"acl add --user alice --operation {onTopic} --topic orders");

        var outcome = await alice.RunAsync(scene.Own("topic restore orders --replace --yes"));

        Assert.Equal([(1, ""), (1, ""), (1, "")], await ListCommitsAsync(live, scene));
        outcome.Fails(ExitCode.NotAuthorized);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_offset_below_the_restored_records_is_reported_unless_it_is_current(bool isCurrent)
    {
        var (store, lost) = await LoseAsync(
            async scene =>
            {
                await scene.DoAsync("topic trim orders --before end --yes");
                await scene.DoAsync("produce orders --partition 0", "unprocessed\n");
                if (!isCurrent)
                    await CommitAsync(scene, (2, ""), (2, ""), (2, ""));

                // A backup uploads the offsets and the records concurrently, so the records must come first.
                await UploadAsync(scene, scene.Orders);
                if (isCurrent)
                    await BackupTests.BackUpAsync(scene);
            },
            Level
        );
        await using var live = await StartAsync(store);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore --dry-run");

        Assert.Equal(!isCurrent, outcome.Error.Contains(lost.Own("billing in orders"), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_group_whose_offsets_belong_to_an_earlier_topic_starts_at_the_first_restored_record()
    {
        var (store, lost) = await LoseAsync(
            static async scene =>
            {
                await scene.DoAsync("topic delete orders --yes");
                await scene.DoAsync("topic create orders --partitions 3");
                await scene.DoAsync("produce orders --partition 0", "new\nnew\n");
                await UploadAsync(scene, scene.Orders);
            },
            Level
        );
        await using var live = await StartAsync(store);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Equal([0, 0, 0], (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct)).Values);
        Assert.Contains("created again", outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    private static Task<LiveCluster> StartAsync(TestObjectStore store) =>
        LiveCluster.StartAsync(1, store: store, formatLevel: Level);
}
