using RaftLog.Cli.Groups;
using RaftLog.Primitives;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>The steps that the tests of topic restores and cluster restores share.</summary>
internal static class RestoreSteps
{
    internal const string FirstPartition = "order 0\norder 3\n";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    internal static async Task TakeAsync(
        LiveCluster live,
        CliScenario scene,
        Func<ShareDelivery<string, string>, Task> finish,
        string topic = "orders"
    )
    {
        await using var consumer = live.Client.CreateShareConsumer<string, string>(
            new() { GroupId = scene.Own("mailers"), Topics = [scene.Own(topic)] }
        );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        deadline.CancelAfter(RunningCommand.WaitTimeout);
        HashSet<string?> keys = [];
        await foreach (var job in consumer.ReadAsync(deadline.Token))
        {
            await finish(job);
            if (keys.Add(job.Record.Key) && keys.Count == 6)
                break;
        }

        Assert.Equal(6, keys.Count);
    }

    /// <summary>Commits for the group billing in the first partitions of the topic orders.</summary>
    internal static Task CommitAsync(CliScenario scene, params (long Offset, string Metadata)[] commits) =>
        new GroupCommits(scene.Live.Client, scene.Billing).AlterAsync(
            commits.Index().ToDictionary(each => new TopicPartition(scene.Orders, each.Index), each => each.Item),
            Ct
        );

    internal static async Task<List<(long Offset, string? Metadata)>> ListCommitsAsync(
        LiveCluster live,
        CliScenario scene
    ) =>
        [
            .. from commit in await new GroupCommits(live.Client, scene.Billing).ListAsync(Ct)
            orderby commit.Key.Partition
            select commit.Value,
        ];

    internal static async Task<CliScenario> BackedUpAsync(LiveCluster live, bool hasGroup = true)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup);
        await BackupTests.BackUpAsync(scene);
        return scene;
    }

    internal static async Task<(TestObjectStore Store, CliScenario Scene)> LoseAsync(
        Func<CliScenario, Task>? more = null
    )
    {
        // A periodic upload would add what the test means to lose.
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store, uploadInterval: TimeSpan.FromDays(1));
        var scene = await BackedUpAsync(live);
        await (more?.Invoke(scene) ?? Task.CompletedTask);
        return (store, scene);
    }

    /// <summary>
    /// Backs up, and uploads the metadata until it shows all output to be as new as the queues. The controller dates
    /// its record of the uploads back by the time that it waited for the brokers.
    /// </summary>
    internal static async Task BackUpQueuesAsync(CliScenario scene)
    {
        await BackupTests.BackUpAsync(scene);
        var backup = scene.Live.Cluster[1].Server!.Member.Backup!;
        var uploadedMs = backup.Metadata.NowMs;
        while ((await backup.Metadata.ReadAsync(backup.Storage.BackupId!, [])).Progress!.TimeMs < uploadedMs)
            await backup.Publisher.PublishAsync(Ct);
    }

    internal static async Task UploadAsync(CliScenario scene, string topic)
    {
        var member = scene.Live.Cluster[1].Server!.Member;
        var image = member.Metadata.Image.TopicsByName[topic];
        var partitions = image.Partitions.Select(each => new Server.Cluster.PartitionId(image.Id, each.Index));
        Assert.Empty((await member.Backup!.BackUpAsync(new(Partitions: [.. partitions]), Ct)).Incomplete);
    }

    /// <summary>Completes when a restore has stored its plan. The store's requests then wait for a task.</summary>
    internal static Task HoldAfterPlanAsync(TestObjectStore store, Task released)
    {
        TaskCompletionSource planned = new(TaskCreationOptions.RunContinuationsAsynchronously);
        store.Store.Intercept = async (_, effect, ct) =>
        {
            effect();
            if (!store.Store.Objects.Keys.Any(static key => Path.GetExtension(key) == ".plan"))
                return;
            planned.TrySetResult();
            await released.WaitAsync(ct);
        };
        return planned.Task.WaitAsync(RunningCommand.WaitTimeout, Ct);
    }
}
