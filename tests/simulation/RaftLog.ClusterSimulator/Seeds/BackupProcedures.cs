using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>Backs up and restores, as docs/operating/backup.md describes.</summary>
internal sealed class BackupProcedures(Deployment deployment)
{
    /// <summary>Longer than a request that has failed for the operator keeps running on the controller.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(20);

    private readonly World _world = deployment.World;
    private readonly List<Backup> _backups = [];
    private readonly List<(TimeSpan At, List<SimulatedDisk> Disks)> _offlineBackups = [];

    internal bool HasOfflineBackup => _offlineBackups.Count > 0;

    private Site Site => deployment.Site;

    private AdminApiClient Api => Site.Admin.Api;

    /// <summary>Forgets the backups, which a promoted standby is unrelated to.</summary>
    internal void Forget()
    {
        _backups.Clear();
        _offlineBackups.Clear();
    }

    internal Task BackUpAsync() =>
        deployment.Swarm.HasBucket ? Site.RepeatAsync("the backup", TryBackUpAsync) : Task.CompletedTask;

    internal async Task<bool> TryBackUpAsync()
    {
        var begunAt = _world.Now;
        if (await Api.BackUpAsync() is not { Id: { } folder, Incomplete: [] })
            return false;
        await _world.DelayAsync(TimeSpan.FromMilliseconds(2));
        _backups.Add(new(folder, begunAt, (World.Epoch + _world.Now).ToUnixTimeMilliseconds()));
        return true;
    }

    internal async Task BackUpOfflineAsync()
    {
        var (machines, copied) = (Site.Cluster.Machines, new TaskCompletionSource());
        var restarts = Task.WhenAll(machines.Select(machine => Site.Supervisor.HoldAsync(machine, () => copied.Task)));
        await Task.WhenAll(machines.Select(static machine => machine.StopAsync()));
        _world.Count("offline backup");
        _offlineBackups.Add((_world.Now, [.. machines.Select(static machine => machine.Disk.Copy())]));
        copied.SetResult();
        await restarts;
    }

    internal async Task RollBackAsync()
    {
        var (copiedAt, disks) = _world.Pick(_offlineBackups);
        deployment.ReplaceSite(new Site(_world, deployment.Swarm, Site.Bucket));
        foreach (var (machine, disk) in Site.Cluster.Machines.Zip(disks))
        {
            machine.ReplaceDisk(disk.Copy());
            machine.Disk.ForeignBytes = 0;
        }

        deployment.Recovered(copiedAt);
        await Site.StartAsync();
        await Site.Health.AwaitAsync();
    }

    /// <summary>The new cluster may be lost too, before it has uploaded its partitions.</summary>
    internal async Task RestoreClusterAsync()
    {
        // Some topics are uploaded just before the loss, so that a group can be ahead of its output.
        string[] topics = [Topics.Events, TopicNames.ConsumerOffsets, Topics.Results];
        if (_world.Random.Chance(0.7))
            await Api.PostAsync<BackupReceipt>("backups", new BackupRequest(Topics: _world.Shuffled(topics)[..2]));
        do
        {
            deployment.ReplaceSite(new Site(_world, deployment.Swarm, Site.Bucket));
            await Site.StartAsync();
            var list = await Site.RepeatAsync("the list of backups", () => Api.GetAsync<BackupList>("backups"));
            var (folder, request) = (
                list.Items.First(static each => each.Topics > 0).Id,
                new RestoreRequest(Accept: ["*"])
            );
            var preview = await Site.RepeatAsync("the preview", () =>
                Api.RestoreAsync(folder, request with { DryRun = true })
            );
            await Site.RepeatAsync("the restore", () => Api.RestoreAsync(folder, request));
            deployment.Recovered(_backups[^1].BegunAt, partition => EndOf(preview, partition));
        } while (_world.Random.Chance(0.3));
        await AwaitPartitionsAsync();
    }

    /// <summary>Takes the groups' input back to any backup. Their members usually keep running.</summary>
    internal async Task RestoreTopicAsync()
    {
        var (backup, ledger) = (_world.Pick(_backups), deployment.Ledger);
        var stopsAll = _world.Random.Chance(0.3);
        deployment.Workload.Stop(application =>
            application is null or Application.Transfers or Application.Redrive || stopsAll
        );
        ledger.Losses.BeginRecovery();
        if (_world.Random.Chance(0.3))
        {
            _world.Count("input deleted");
            var error = (await Site.Admin.TryDeleteTopicAsync(Topics.Events)).Error();
            await _world.DelayAsync(error == ErrorCode.None ? _world.RandomTime(0, 3000) : RetryDelay);
        }

        var request = new TopicRestoreRequest(Topics.Events, Before: backup.EndedAtMs, Replace: true, Accept: ["*"]);
        var receipt = await Site.RepeatAsync("the topic's restore", async () =>
        {
            var attempt = await Api.RestoreAsync(backup.Folder, request);
            await _world.DelayAsync(attempt is null ? RetryDelay : TimeSpan.Zero);
            return attempt;
        });
        foreach (var partition in deployment.Swarm.PartitionsOf(Topics.Events))
            ledger.Records.Recovered(partition, backup.BegunAt, EndOf(receipt, partition));
        if (
            receipt.Warnings?.Any(static each =>
                each.StartsWith("The output and the dead letters", StringComparison.Ordinal)
            ) == true
        )
            ledger.Groups.LoseOutputs($"{Application.Queue}");
        await AwaitPartitionsAsync();
    }

    private static long EndOf(RestoreReceipt receipt, TopicPartition partition) =>
        receipt
            .Contents?.Partitions.FirstOrDefault(each => partition == new TopicPartition(each.Topic, each.Partition))
            ?.EndOffset.Value
        ?? 0;

    private Task AwaitPartitionsAsync() =>
        Site.RepeatAsync("the restore of the replicas", async () =>
            await Api.GetAsync<RestoreProgress>("backup/restores") is { Waiting: [] }
        );

    /// <summary>A successful backup, which has everything that was acknowledged before it began.</summary>
    private sealed record Backup(string Folder, TimeSpan BegunAt, long EndedAtMs);
}
