using System.Collections.Immutable;
using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Replication.Partitions;

namespace RaftLog.ClusterSimulator.Backups;

// The operator's commands, and the claims about their results.
internal sealed partial class BackupModel
{
    private const int DetachCallsMax = 50;

    /// <summary>For each folder, the records that were acknowledged before its last successful backup.</summary>
    private readonly Dictionary<string, ImmutableDictionary<RaftGroupId, PartitionLedger>> _promises = [];

    /// <summary>For each partition, the highest log start offset that any cluster has asked for.</summary>
    private readonly Dictionary<RaftGroupId, Offset> _trimmed = [];
    private readonly HashSet<Guid> _deletedTopics = [];

    /// <summary>The partitions whose restores may have left gaps that the checker has not read.</summary>
    private readonly HashSet<RaftGroupId> _unread = [];

    /// <summary>Returns the restored contents; null if the command fails, or only takes over.</summary>
    private static async Task<BackupDetail?> RestoreAsync(ModelCluster cluster, string from, RestoreRequest request)
    {
        var receipt = await cluster.Admin.Api.RestoreAsync(from, request);
        cluster.TakenOver.UnionWith(cluster.Image.Backup?.TakenOver ?? []);
        return Checked(cluster, receipt)?.Contents;
    }

    /// <summary>A command may be rejected, but may blame the object store only during an outage.</summary>
    private static T? Checked<T>(ModelCluster cluster, T? receipt)
        where T : class =>
        receipt is null
        && cluster.IsConnected
        && cluster.Admin.Api.LastError.Contains("KAFKA_STORAGE_ERROR", StringComparison.Ordinal)
            ? throw new ViolationException("NothingThrows", $"{cluster.Name}: {cluster.Admin.Api.LastError}")
            : receipt;

    private static RaftGroupId GroupOf(BackupPartition stored) =>
        KafkaUuid.TryParse(stored.TopicId, out var id)
            ? new(id, stored.Partition)
            : throw new FormatException(stored.TopicId);

    private static RaftGroupId GroupOf(ModelCluster cluster, BackupProblem problem) =>
        cluster.Image.TopicsByName[problem.Topic].GroupOf(problem.Partition);

    private static bool HasNoProblem(BackupDetail report) =>
        report.Problems.Count == 0 && report.Partitions.All(static each => each.Problems.Count == 0);

    private async Task<BackupReceipt?> TryBackUpAsync(ModelCluster cluster)
    {
        await KnownPartitionsAsync(cluster);
        return CheckBackup(cluster, await cluster.Admin.Api.BackUpAsync());
    }

    /// <summary>
    /// A backup may fail only during an outage, or for a partition that has lost its only copy of records.
    /// </summary>
    private static BackupReceipt? CheckBackup(ModelCluster cluster, BackupReceipt? verdict)
    {
        var failure = verdict is null ? cluster.Admin.Api.LastError : null;
        foreach (var upload in verdict?.Incomplete ?? [])
        {
            if (cluster.Find(GroupOf(cluster, upload)) is { } partition && !cluster.FindLost(partition).Any())
                failure ??= $"{partition.Name}: {upload.Problem}";
        }

        return failure is not null && cluster.IsConnected
            ? throw new ViolationException("BackupsSucceed", $"{cluster.Name}: {failure}")
            : verdict;
    }

    /// <summary>Restores each successful backup at once, in a copy of the bucket.</summary>
    private async Task BackUpAsync(ModelCluster cluster)
    {
        const string Claim = "SuccessfulBackupsRestore";
        _world.Count("backup", cluster.Name);
        if (await TryBackUpAsync(cluster) is not { Incomplete: [], Id: { } id })
            return;
        _world.Count("backup checked", id);
        var ledgers = cluster.Ledgers.RemoveRange(cluster.Ledgers.Keys.Except(cluster.Groups));
        _promises[id] = ledgers;
        var scratch = new ModelCluster("scratch", _bucket.Copy(), ModelCluster.NewDisk(0));
        await scratch.StartAsync();
        if (await RestoreAsync(scratch, id, new RestoreRequest()) is null)
            throw new ViolationException(Claim, $"{id}: {scratch.Admin.Api.LastError}");
        await scratch.AwaitPartitionsAsync();
        if (!scratch.Partitions.Select(static each => each.Id).SequenceEqual(cluster.Groups))
            throw new ViolationException(Claim, $"{id} has other partitions than {cluster.Name}");
        foreach (var partition in scratch.Partitions.Where(each => ledgers.ContainsKey(each.Id)))
        {
            var reading = (await _records.ReadAsync(scratch, partition)) with { Lost = [] };
            _records.Compare(Claim, $"{partition.Name} of {id}", ledgers[partition.Id], reading);
        }

        scratch.Stop();
    }

    private async Task SkipLostAsync(ModelCluster cluster)
    {
        if (!cluster.IsConnected || await TryBackUpAsync(cluster) is not { Incomplete: [_, ..] incomplete })
            return;
        foreach (var problem in incomplete)
        {
            if (problem.Lost is not [_, ..] lost)
                continue;
            _world.Count("skip lost", $"{cluster.Name} {problem.Topic} {string.Join(", ", lost)}");
            var records = cluster.Ledgers[GroupOf(cluster, problem)].Records;
            _records.GiveUp(
                records.Where(each =>
                    lost.Any(range => range.First.Value <= each.Offset.Value && each.Offset.Value <= range.Last.Value)
                )
            );
            CheckBackup(
                cluster,
                await cluster.Admin.Api.PostAsync<BackupReceipt>(
                    $"topics/{problem.Topic}/skip-lost",
                    new SkipLostRequest(lost)
                )
            );
        }

        await CheckRecordsAsync(cluster);
    }

    private async Task RestoreClusterAsync()
    {
        if (_bucket.Folders is not [_, ..] folders)
            return;
        var from = _random.Chance(0.7) ? Pick(_clusters).BackupId ?? Pick(folders) : Pick(folders);
        var cluster = AddCluster(ModelCluster.NewDisk(_random.NextUInt64()));
        await cluster.StartAsync();
        var order = new RestoreRequest(Accept: _random.Chance(0.7) ? ["*"] : [], TakeOver: _random.Chance(0.3));
        if (_random.Chance(0.15))
            cluster.RequestsUntilOutage = _random.Next(80);
        _world.Count("restore", $"{cluster.Name} from {from}, takes over: {order.TakeOver}");
        var promise = _promises.GetValueOrDefault(from, []);
        var report = await RestoreAsync(cluster, from, order);
        await NoteGapsAsync(cluster, report);
        if (report is not null && await CheckRestoreAsync(cluster, report, promise, static group => group))
        {
            if (promise.Keys.Except(cluster.Groups).Any(group => !_deletedTopics.Contains(group.TopicId)))
                throw new ViolationException("CleanRestoresAreComplete", $"{cluster.Name} lacks a topic of {from}");
        }
        else if (cluster.Image.Backup?.RestoredFrom is null && _random.Chance(0.8))
        {
            Stop(cluster);
        }
    }

    private async Task RestoreTopicAsync(ModelCluster cluster)
    {
        var source = _random.Chance(0.4) ? cluster : Pick(_clusters);
        var name = Pick([.. source.Image.TopicsByName.Keys, .. source.Image.TopicsByName.Keys, Pick(Names)]);
        var (from, newName) = (source.BackupId, Pick(Names));
        var existing = cluster.Image.TopicsByName.GetValueOrDefault(newName);
        if (from is null || (existing is null && cluster.Image.TopicsByName.Count > TopicsMax))
            return;
        var order = new TopicRestoreRequest(
            name,
            newName,
            Accept: _random.Chance(0.5) ? ["*"] : [],
            Before: _random.Chance(0.4)
                ? (World.Epoch + _world.Now).ToUnixTimeMilliseconds()
                    - _random.NextInt64(3 * (long)Options.DeleteDelay.TotalMilliseconds)
                : null,
            Replace: existing is not null
        );
        _world.Count("topic restore", $"{cluster.Name} {name} as {newName} from {from} before {order.Before}");
        await KnownPartitionsAsync(cluster);
        var (promise, live) = (
            _promises.GetValueOrDefault(from, []),
            cluster.Ledgers.RemoveRange(cluster.Ledgers.Keys.Except(cluster.Groups))
        );
        var report = Checked(cluster, await cluster.Admin.Api.RestoreAsync(from, order))?.Contents;
        if (existing is not null && !cluster.Image.TopicsById.ContainsKey(existing.Id))
            _deletedTopics.Add(existing.Id);
        await NoteGapsAsync(cluster, report);
        if (report is null)
            return;

        // The command backs up a running topic first.
        promise =
            order.Before is not null ? []
            : from == cluster.BackupId ? promise.SetItems(live)
            : promise;
        var restored = cluster.Image.TopicsByName[newName];
        await CheckRestoreAsync(cluster, report, promise, group => restored.GroupOf(group.Partition));
    }

    /// <summary>Finds out which records a restore has given up.</summary>
    private async Task NoteGapsAsync(ModelCluster cluster, BackupDetail? report)
    {
        if (report is not null && HasNoProblem(report) && !report.Partitions.Any(IsUnread))
            return;
        _unread.UnionWith(cluster.Groups.Except((await KnownPartitionsAsync(cluster)).Select(static each => each.Id)));
    }

    private bool IsUnread(BackupPartition point) => _unread.Contains(GroupOf(point));

    /// <summary>Returns true if the restore had no problem, and has passed its final check.</summary>
    private async Task<bool> CheckRestoreAsync(
        ModelCluster cluster,
        BackupDetail report,
        ImmutableDictionary<RaftGroupId, PartitionLedger> promise,
        Func<RaftGroupId, RaftGroupId> restoredAs
    )
    {
        const string Claim = "CleanRestoresAreComplete";
        if (!cluster.IsConnected || !HasNoProblem(report) || report.Partitions.Any(IsUnread) || _random.Chance(0.3))
            return false;
        await cluster.AwaitPartitionsAsync();
        if (await cluster.Admin.Api.BackUpAsync() is not { Incomplete: [] })
            return false;
        _world.Count("restore checked", cluster.Name);
        foreach (var point in report.Partitions)
        {
            var (group, subject) = (GroupOf(point), $"{point.Topic}-{point.Partition} of {report.Id}");
            var partition = cluster.Find(restoredAs(group))
                ?? throw new ViolationException(Claim, $"{subject} is offline");
            var reading = await AdoptAsync(cluster, partition, isComplete: true);
            var later = cluster.Ledgers[partition.Id].Records;
            if (promise.GetValueOrDefault(group) is not { } promised)
                continue;
            if (reading.Start > Offset.Max(promised.Start, _trimmed.GetValueOrDefault(group)))
                throw new ViolationException(
                    Claim,
                    $"{subject} starts at {reading.Start}, which no trim has asked for"
                );
            var lacking = new PartitionLedger([.. promised.Records.Except(later)], reading.Start);
            if (_records.FindMissing(lacking, reading).FirstOrDefault() is { } missing)
                throw new ViolationException(Claim, $"{subject} lacks {missing}, which was backed up");
        }

        return true;
    }

    /// <summary>
    /// Reads a restored partition, which must have the records of one history, and starts its ledger.
    /// </summary>
    private async Task<Reading> AdoptAsync(ModelCluster cluster, Partition partition, bool isComplete)
    {
        var reading = await _records.ReadAsync(cluster, partition);
        var ledger = _records.HistoryOf(reading);
        if (isComplete && reading.Lost.Count > 0)
            throw new ViolationException(
                "CleanRestoresAreComplete",
                $"{partition.Name} of {cluster.Name} is unreadable"
            );
        if (!isComplete)
            _records.GiveUp([.. _records.FindMissing(ledger, reading)]);
        _records.Compare("CleanRestoresAreComplete", $"{partition.Name} of {cluster.Name}", ledger, reading);
        cluster.Ledgers = cluster.Ledgers.Add(partition.Id, ledger);
        return reading;
    }

    private async Task TakeOverAsync(ModelCluster cluster)
    {
        if (cluster.Image.Backup is { Sources.IsEmpty: false } backup)
            await TakeOverAsync(cluster, Pick(backup.Sources));
    }

    private async Task TakeOverAsync(ModelCluster cluster, string source)
    {
        _world.Count("take over", $"{cluster.Name} {source}");
        await RestoreAsync(cluster, source, new RestoreRequest(TakeOver: true));
    }

    private async Task DetachAsync(ModelCluster cluster)
    {
        if (cluster.Image.Backup is not { Sources.IsEmpty: false })
            return;
        _world.Count("detach", cluster.Name);
        await KnownPartitionsAsync(cluster);
        for (var calls = 0; calls < DetachCallsMax; calls++)
        {
            var state = Checked(
                cluster,
                await cluster.Admin.Api.PostAsync<DetachReceipt>("backup/detach", new DetachRequest())
            );
            if (state is null or { Incomplete: [_, ..] } || !cluster.IsConnected)
                return;
            if (state.Sources.Count == 0)
            {
                _world.Count("detached", cluster.Name);
                await DeleteUnusedFolderAsync(cluster);
                await CheckRecordsAsync(cluster);
                return;
            }

            await _world.DelayAsync(TimeSpan.FromSeconds(1));
        }

        throw new ViolationException("OperationsEnd", $"{cluster.Name} does not finish detaching");
    }

    /// <summary>Deletes a folder that <c>cluster backups</c> shows as not needed, and its stopped clusters.</summary>
    private async Task DeleteUnusedFolderAsync(ModelCluster cluster)
    {
        if (
            !cluster.IsConnected
            || Checked(cluster, await cluster.Admin.Api.GetAsync<BackupList>("backups")) is not { } list
        )
            return;
        var unused = _bucket.Folders.FindAll(id =>
            !list.Items.Any(each => each.Id == id && each.NeededBy is [_, ..])
            && !Running.Exists(each => each.BackupId == id || each.PublishedFolder == id)
        );
        if (unused.Count > 0)
            await DeleteFolderAsync(Pick(unused));
    }

    private async Task DeleteFolderAsync(string id)
    {
        _world.Count("delete folder", id);
        _clusters.RemoveAll(each => each.BackupId == id);
        _promises.Remove(id);
        foreach (var key in _bucket.Keys.Where(key => Bucket.FolderOf(key) == id))
            _bucket.Delete(key, "the operator");
        await PassAsync(TimeSpan.FromMilliseconds(1));
    }
}
