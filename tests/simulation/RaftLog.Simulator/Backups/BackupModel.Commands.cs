using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster.Backup;

namespace RaftLog.Simulator.Backups;

// The operator's commands, and the claims about their results.
internal sealed partial class BackupModel
{
    private const int DetachCallsMax = 50;

    private static readonly UploadOrder Verified = new(VerifiesChecksums: true);

    /// <summary>For each folder, the records that were acknowledged before its last successful backup.</summary>
    private readonly Dictionary<string, ImmutableDictionary<RaftGroupId, PartitionLedger>> _promises = [];

    /// <summary>For each partition, the highest log start offset that any cluster has asked for.</summary>
    private readonly Dictionary<RaftGroupId, Offset> _trimmed = [];
    private readonly HashSet<Guid> _deletedTopics = [];

    /// <summary>The partitions whose restores may have left gaps that the checker has not read.</summary>
    private readonly HashSet<RaftGroupId> _unread = [];

    private static RestoreReport? Restore(ModelCluster cluster, ClusterRestoreOrder order)
    {
        var broker = cluster.Broker;
        var restore = new ClusterRestore(broker.Backup, broker.Metadata, new RestoreTarget(null, null), broker.Time);
        try
        {
            return broker.Await(() => restore.RunAsync(order));
        }
        finally
        {
            cluster.TakenOver.UnionWith(cluster.Image.Backup?.TakenOver ?? []);
        }
    }

    private static bool HasNoProblem(RestoreReport report) =>
        report.Survey.Problems.Count == 0 && report.Survey.Partitions.All(static each => each.Problems.Count == 0);

    /// <summary>
    /// A backup may fail only during an outage, or for a partition that has lost its only copy of records.
    /// </summary>
    private BackupVerdict? TryBackUp(ModelCluster cluster, UploadOrder order)
    {
        var broker = cluster.Broker;
        KnownPartitions(cluster);
        BackupVerdict? verdict = null;
        var failure = Attempt(cluster, () =>
            verdict = broker.Await(() => broker.Backup.BackUpAsync(order, CancellationToken.None))
        );
        foreach (var upload in verdict?.Incomplete ?? [])
        {
            _loop.Note($"{upload.Partition.Group} is incomplete: {upload.Problem}");
            if (broker.Find(upload.Partition.Group) is { } partition && !cluster.FindLost(partition).Any())
                failure ??= $"{partition.Name}: {upload.Problem}";
        }

        return failure is not null && cluster.IsConnected
            ? throw new ViolationException("BackupsSucceed", $"{cluster.Name}: {failure}")
            : verdict;
    }

    /// <summary>Restores each successful backup at once, in a copy of the bucket.</summary>
    private void BackUp(ModelCluster cluster)
    {
        const string Claim = "SuccessfulBackupsRestore";
        Step("backup", cluster.Name);
        if (TryBackUp(cluster, Verified) is not { Incomplete: [], Id: var id })
            return;
        Step("backup checked", id);
        var ledgers = cluster.Ledgers.RemoveRange(cluster.Ledgers.Keys.Except(cluster.Groups));
        _promises[id] = ledgers;
        var scratch = new ModelCluster("scratch", _bucket.Copy(), ModelCluster.NewDisk(0), _random.Fork());
        scratch.Start();
        if (Attempt(scratch, () => Restore(scratch, new ClusterRestoreOrder(id, [], []))) is { } failure)
            throw new ViolationException(Claim, $"{id}: {failure}");
        _loop.RunUntil(() => !scratch.Broker.IsRestoring, "the restore of a replica");
        if (!scratch.Broker.Partitions.Select(static each => each.Id).SequenceEqual(cluster.Groups))
            throw new ViolationException(Claim, $"{id} has other partitions than {cluster.Name}");
        foreach (var partition in scratch.Broker.Partitions.Where(each => ledgers.ContainsKey(each.Id)))
        {
            var reading = _records.Read(scratch, partition) with { Lost = [] };
            _records.Compare(Claim, $"{partition.Name} of {id}", ledgers[partition.Id], reading);
        }

        scratch.Stop();
    }

    private void SkipLost(ModelCluster cluster)
    {
        if (!cluster.IsConnected || TryBackUp(cluster, Verified) is not { Incomplete: [_, ..] incomplete })
            return;
        List<LostRange> lost = [.. incomplete.SelectMany(static each => each.Lost ?? [])];
        Step(
            "skip lost",
            $"{cluster.Name} {string.Join(", ", lost.Select(static each => $"{each.Start}..{each.End}"))}"
        );
        foreach (var range in lost)
        {
            var records = cluster.Ledgers[range.Partition.Group].Records;
            _records.GiveUp(records.Where(each => each.Offset.Value >= range.Start && each.Offset.Value < range.End));
        }

        TryBackUp(cluster, new UploadOrder(Skipped: lost));
        CheckRecords(cluster);
    }

    private void RestoreCluster()
    {
        if (_bucket.Folders is not [_, ..] folders)
            return;
        var from = _random.Chance(0.7) ? Pick(_clusters).BackupId ?? Pick(folders) : Pick(folders);
        var cluster = StartCluster(ModelCluster.NewDisk(_random.NextUInt64()));
        var order = new ClusterRestoreOrder(from, [], _random.Chance(0.7) ? ["*"] : [], TakesOver: _random.Chance(0.3));
        if (_random.Chance(0.15))
            cluster.RequestsUntilOutage = _random.Next(80);
        Step("restore", $"{cluster.Name} from {from}, takes over: {order.TakesOver}");
        var promise = _promises.GetValueOrDefault(from, []);
        RestoreReport? report = null;
        Attempt(cluster, () => report = Restore(cluster, order));
        NoteGaps(cluster, report);
        if (report is not null && CheckRestore(cluster, report, promise, static group => group))
        {
            if (promise.Keys.Except(cluster.Groups).Any(group => !_deletedTopics.Contains(group.TopicId)))
                throw new ViolationException("CleanRestoresAreComplete", $"{cluster.Name} lacks a topic of {from}");
        }
        else if (cluster.Image.Backup?.RestoredFrom is null && _random.Chance(0.8))
        {
            Stop(cluster);
        }
    }

    private void RestoreTopic(ModelCluster cluster)
    {
        var (broker, source) = (cluster.Broker, _random.Chance(0.4) ? cluster : Pick(_clusters));
        var name = Pick([.. source.Image.TopicsByName.Keys, .. source.Image.TopicsByName.Keys, Pick(Names)]);
        var (from, newName) = (source.BackupId, Pick(Names));
        var existing = cluster.Image.TopicsByName.GetValueOrDefault(newName);
        if (from is null || (existing is null && cluster.Image.TopicsByName.Count > TopicsMax))
            return;
        var order = new TopicRestoreOrder(
            from,
            name,
            newName,
            new Dictionary<string, string>(),
            _random.Chance(0.5) ? ["*"] : [],
            BeforeMs: _random.Chance(0.4)
                ? _loop.NowMs - _random.NextInt64(3 * (long)Options.DeleteDelay.TotalMilliseconds)
                : null,
            Replaces: existing is not null
        );
        Step("topic restore", $"{cluster.Name} {name} as {newName} from {from} before {order.BeforeMs}");
        KnownPartitions(cluster);
        var (promise, live) = (
            _promises.GetValueOrDefault(from, []),
            cluster.Ledgers.RemoveRange(cluster.Ledgers.Keys.Except(cluster.Groups))
        );
        RestoreReport? report = null;
        Attempt(cluster, () =>
            report = broker.Await(() => new TopicRestore(broker.Backup, broker.Metadata, broker.Time).RunAsync(order))
        );
        if (existing is not null && !cluster.Image.TopicsById.ContainsKey(existing.Id))
            _deletedTopics.Add(existing.Id);
        NoteGaps(cluster, report);
        if (report is null)
            return;

        // The command backs up a running topic first.
        promise =
            order.BeforeMs is not null ? []
            : from == cluster.BackupId ? promise.SetItems(live)
            : promise;
        var restored = cluster.Image.TopicsByName[newName];
        CheckRestore(cluster, report, promise, group => restored.GroupOf(group.Partition));
    }

    /// <summary>Finds out which records a restore has given up.</summary>
    private void NoteGaps(ModelCluster cluster, RestoreReport? report)
    {
        if (report is not null && HasNoProblem(report) && !report.Survey.Partitions.Any(IsUnread))
            return;
        _unread.UnionWith(cluster.Groups.Except(KnownPartitions(cluster).Select(static each => each.Id)));
    }

    private bool IsUnread(RestorePoint point) => _unread.Contains(point.Topic.GroupOf(point.Index));

    /// <summary>Returns true if the restore had no problem, and has passed its final check.</summary>
    private bool CheckRestore(
        ModelCluster cluster,
        RestoreReport report,
        ImmutableDictionary<RaftGroupId, PartitionLedger> promise,
        Func<RaftGroupId, RaftGroupId> restoredAs
    )
    {
        const string Claim = "CleanRestoresAreComplete";
        if (
            !cluster.IsConnected
            || !HasNoProblem(report)
            || report.Survey.Partitions.Any(IsUnread)
            || _random.Chance(0.3)
        )
            return false;
        var broker = cluster.Broker;
        _loop.RunUntil(() => !broker.IsRestoring, "the restore of a replica");
        if (broker.Await(() => broker.Backup.BackUpAsync(Verified, CancellationToken.None)).Incomplete.Count > 0)
            return false;
        Step("restore checked", cluster.Name);
        foreach (var point in report.Survey.Partitions)
        {
            var (group, subject) = (point.Topic.GroupOf(point.Index), $"{point.Name} of {report.Survey.Id}");
            var partition = broker.Find(restoredAs(group))
                ?? throw new ViolationException(Claim, $"{subject} is offline");
            var reading = Adopt(cluster, partition, isComplete: true);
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
    private Reading Adopt(ModelCluster cluster, Partition partition, bool isComplete)
    {
        var reading = _records.Read(cluster, partition);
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

    private void TakeOver(ModelCluster cluster)
    {
        if (cluster.Image.Backup is { Sources.IsEmpty: false } backup)
            TakeOver(cluster, Pick(backup.Sources));
    }

    private void TakeOver(ModelCluster cluster, string source)
    {
        Step("take over", $"{cluster.Name} {source}");
        Attempt(cluster, () => Restore(cluster, new ClusterRestoreOrder(source, [], [], TakesOver: true)));
    }

    private void Detach(ModelCluster cluster)
    {
        if (cluster.Image.Backup is not { Sources.IsEmpty: false })
            return;
        Step("detach", cluster.Name);
        KnownPartitions(cluster);
        var broker = cluster.Broker;
        for (var calls = 0; calls < DetachCallsMax; calls++)
        {
            DetachState? state = null;
            Attempt(cluster, () => state = broker.Await(() => broker.Backup.DetachAsync(CancellationToken.None)));
            if (state is null or { Incomplete: [_, ..] } || !cluster.IsConnected)
                return;
            if (state.Sources.Count == 0)
            {
                Step("detached", cluster.Name);
                DeleteUnusedFolder(cluster);
                CheckRecords(cluster);
                return;
            }

            _loop.Pass(TimeSpan.FromSeconds(1), slack: TimeSpan.Zero);
        }

        throw new ViolationException("OperationsEnd", $"{cluster.Name} does not finish detaching");
    }

    /// <summary>Deletes a folder that <c>cluster backups</c> shows as not needed, and its stopped clusters.</summary>
    private void DeleteUnusedFolder(ModelCluster cluster)
    {
        if (!cluster.IsConnected)
            return;
        var histories = cluster.Broker.Await(cluster.Broker.Backup.ReadHistoriesAsync);
        var unused = _bucket.Folders.FindAll(id =>
            !histories.DependentsOf(id).Any()
            && !Running.Exists(each => each.BackupId == id || each.PublishedFolder == id)
        );
        if (unused.Count > 0)
            DeleteFolder(Pick(unused));
    }

    private void DeleteFolder(string id)
    {
        Step("delete folder", id);
        _clusters.RemoveAll(each => each.BackupId == id);
        _promises.Remove(id);
        foreach (var key in _bucket.Keys.Where(key => Bucket.FolderOf(key) == id))
            _bucket.Delete(key, "the operator");
        Pass(TimeSpan.FromMilliseconds(1));
    }
}
