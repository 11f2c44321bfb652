using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Simulation;
using RaftLog.Simulator.Backups;
using RaftLog.Storage.Disks;

namespace RaftLog.Simulator.Branches;

// The incidents, and the operator's commands after them.
internal sealed partial class BranchModel
{
    private readonly List<ReplicaCopy> _copies = [];
    private readonly List<ClusterSnapshot> _offlineBackups = [];

    // The folders of the lost clusters, and each topic id that the input has had.
    private readonly List<string> _folders = [];
    private readonly List<Guid> _inputIds = [];
    private ModelStandby? _standby;

    private void Incident()
    {
        if (_site.Cluster.Image.TryGetTopic(ModelSite.Input, out var input))
            _inputIds.Add(input.Id);
        _site.RememberMetadata();
        Func<bool>[] kinds =
        [
            ElectUncleanly,
            ElectUncleanly,
            ElectBetweenChecks,
            RestoreTopic,
            RestoreTopic,
            RestoreCluster,
            () => RestoreCluster() && RestoreCluster(),
            RollBack,
            DeleteInput,
        ];
        // A standby would diverge from any other incident.
        if (_standby is null ? Pick(kinds)() : Promote(_standby))
            _incidents++;
    }

    private void Mirror()
    {
        if (!_site.HasInput)
            return;
        Step("mirror");

        // The source's groups must be on its current branches, as they are soon after an incident.
        if (_standby is null)
        {
            CheckRecords();
            _registry.ForgetMissing();
        }

        _site.ForgetOldMetadata();
        (_standby ??= new(_site, _processors, _random.Fork(), Work)).Step();
        if (_standby.CheckpointAtMs is { } checkpointMs)
            _registry.CheckStandby(_standby.Site, checkpointMs);

        void Work()
        {
            for (var steps = _random.Next(4); steps > 0; steps--)
                Pick<Action>([
                    Produce,
                    () => Process(Pick(_processors)),
                    () => Process(Pick(_processors)),
                    _trims ? Trim : Produce,
                ])();
        }
    }

    /// <summary>Loses the cluster, and promotes its standby by force.</summary>
    private bool Promote(ModelStandby standby)
    {
        if (!standby.HasCheckpoint)
            return false;
        Step("promotion");
        standby.Promote();
        LoseCluster();
        Array.ForEach(_processors, static each => each.Stop());
        _site.Start(standby.Site.Cluster.Stop());
        _site.Loop.Pass(TimeSpan.FromSeconds(2), slack: TimeSpan.Zero);
        _site.BackUp();

        // The standby's topics are unrelated to those in the earlier backups.
        _folders.Clear();
        _offlineBackups.Clear();
        _standby = null;
        return true;
    }

    /// <summary>Keeps a partition's files as they are now, like a follower that falls behind.</summary>
    private void CopyReplica()
    {
        // An offset that goes back below a trim is out of range, as in Kafka.
        string[] names =
        [
            ModelSite.Input,
            ModelSite.Input,
            .. _processors.Select(static each => each.Name),
            TopicNames.Schemas,
        ];
        if (_site.Logs(Pick(_trims ? names : [.. names, TopicNames.ConsumerOffsets])) is not [_, ..] logs)
            return;
        var partition = Pick(logs).Partition;
        var (store, replica) = (
            partition.Replica.Store,
            _site.Cluster.Image.TopicsById[partition.Id.TopicId].Partitions[partition.Id.Partition].Assignment[0]
        );
        var log = new ReplicaLog(partition.Id, replica)
        {
            LastTerm = store.LastTerm,
            LastIndex = store.LastIndex,
            End = store.EndOffset,
        };
        _copies.Add(new(partition.Name, store.Directory, log, _site.Cluster.Disk.Clone()));
    }

    private bool ElectUncleanly()
    {
        _copies.RemoveAll(each => !_site.Cluster.Image.TopicsById.ContainsKey(each.Log.Group.TopicId));
        if (_copies.Count == 0)
            return false;
        var copy = Pick(_copies);
        var (name, end) = (copy.Name, copy.Log.End.Value);
        Step("unclean election", $"{name} at {end}");
        _copies.RemoveAll(each => each.Name == name);

        // A group goes back only as far as the input's records are lost.
        foreach (
            var (key, offset) in _offsets
                .Where(each => name == new TopicPartition(ModelSite.Input, each.Key.Partition))
                .ToList()
        )
            _offsets[key] = Math.Min(offset, end);
        if (name.Topic == TopicNames.ConsumerOffsets)
            _offsets.Clear();
        foreach (var processor in _processors.Where(each => each.Name == name.Topic))
        {
            processor.LoseOutput();
            if (_random.Chance(0.5))
                (processor as TransactionalProcessor)?.LoseCoordinatorRecords(1 + _random.Next(4));
        }

        var survey = new ReplicaSurvey(
            [copy.Log with { Term = _site.Logs(name.Topic)[name.Partition].Partition.Status.LeaderEpoch }],
            []
        );
        Invariant.Check(
            _site.Decide(machine => machine.DecideUncleanElection([(name.Topic, name.Partition)], survey))[0].Survivor
                is not null
        );
        _site.Cluster.Stop();
        copy.RestoreTo(_site.Cluster.Disk);
        _site.Resume();
        if (_random.Chance(0.5))
            _site.FailOver();
        return true;
    }

    private bool ElectBetweenChecks()
    {
        CheckOffsets();
        var hasElected = ElectUncleanly();
        CheckOffsets();
        return hasElected;
    }

    private bool DeleteInput()
    {
        if (!_site.Cluster.Image.TryGetTopic(ModelSite.Input, out var topic))
            return false;
        Step("delete input");

        // A deleted topic's branches are forgotten, so the moves to them must be complete, and must not be lost later.
        Settle();
        _copies.RemoveAll(static each => each.Name.Topic == TopicNames.ConsumerOffsets);
        _site.ForgetOldMetadata();
        _site.RememberMetadata();
        _offsets.Clear();
        _site.Decide(machine => machine.DecideDeleteTopics([new TopicToDelete(null, topic.Id)]));
        _site.RememberMetadata();
        if (_random.Chance(0.5))
            _site.CatchUp();
        if (_random.Chance(0.6) && RestoreTopic())
            return true;
        CreateInput();
        return true;
    }

    private bool RestoreTopic()
    {
        var (broker, own) = (_site.Cluster.Broker, _site.Cluster.BackupId!); // CreateInput has made a backup.
        var order = new TopicRestoreOrder(
            _random.Chance(0.6) ? own : Pick([own, .. _folders]),
            ModelSite.Input,
            ModelSite.Input,
            new Dictionary<string, string>(),
            Accepted: ["*"],
            TopicId: _random.Chance(0.5) ? _inputIds[^1] : Pick(_inputIds),
            BeforeMs: _random.Chance(0.6) ? _site.Loop.NowMs - _random.Next(120_000) : null,
            Replaces: true
        );
        try
        {
            var report = broker.Await(() =>
                new TopicRestore(broker.Backup, broker.Metadata, broker.Time).RunAsync(order)
            );
            Step(
                "topic restore",
                $"{order.TopicId} of {order.From} up to {string.Join(", ", report.Survey.Partitions.Select(static each => each.Backup?.EndOffset))}"
            );
            _offsets.Clear();
            if (
                report.Warnings.Any(static each =>
                    each.StartsWith("The output and the dead letters", StringComparison.Ordinal)
                )
            )
                _processors.OfType<ModelQueue>().Single().LoseOutput();
            return true;
        }
        catch (BackupException e) when (e.Error == Protocol.ErrorCode.ResourceNotFound)
        {
            return false;
        }
    }

    /// <summary>Loses the cluster. The operator may restore it from the folder of any lost cluster.</summary>
    private bool RestoreCluster()
    {
        LoseCluster();
        var from = _random.Chance(0.7) ? _folders[^1] : Pick(_folders);
        _site.Start(ModelCluster.NewDisk(_random.NextUInt64()));
        var broker = _site.Cluster.Broker;
        var restore = new ClusterRestore(broker.Backup, broker.Metadata, new RestoreTarget(null, null), broker.Time);
        var report = broker.Await(() => restore.RunAsync(new ClusterRestoreOrder(from, [], ["*"])));
        Step("cluster restore", $"from {from}: {string.Join(", ", report?.Rewinds ?? [])}");

        // A running consumer may find the new cluster.
        foreach (var processor in _processors.Where(each => from != _folders[^1] || _random.Chance(0.5)))
            processor.Stop();
        if (!_site.HasInput)
            CreateInput();
        return true;
    }

    private void TakeOfflineBackup()
    {
        Step("offline backup");
        Array.ForEach(_processors, static each => each.Finish());
        _offlineBackups.Add(_site.Cluster.Stop());
        _site.Resume();

        // A copy with the folder's last revision cannot be told from the original (ADR 0035).
        _site.BackUp();
        _site.BackUp();
    }

    private bool RollBack()
    {
        if (_offlineBackups.Count == 0)
            return false;
        Step("roll back");
        LoseCluster();
        foreach (var processor in _processors.Where(_ => _random.Chance(0.5)))
            processor.Stop();
        _site.Start(Pick(_offlineBackups));
        _site.Decide(machine =>
            BackupDecisions.RecordRollback(machine.Image, _site.Cluster.Broker.Metadata.NewTopicId(), _site.Loop.NowMs)
        );
        _site.BackUp();
        return true;
    }

    private void LoseCluster()
    {
        _folders.Add(_site.Cluster.BackupId!); // CreateInput has made a backup.
        _site.Cluster.Stop();
        Array.ForEach(_processors, static each => each.LoseCluster());
        _copies.Clear();
        _offsets.Clear();
    }

    private sealed record ReplicaCopy(TopicPartition Name, string Folder, ReplicaLog Log, SimulatedDisk Disk)
    {
        internal void RestoreTo(SimulatedDisk disk)
        {
            foreach (var name in disk.ListFiles(Folder))
                disk.DeleteFile($"{Folder}/{name}");
            foreach (var path in Disk.ListFiles(Folder).Select(name => $"{Folder}/{name}"))
            {
                using var source = Disk.Open(path, DiskOpenMode.Read);
                using var target = disk.Open(path, DiskOpenMode.CreateNew);
                var bytes = new byte[source.Length];
                source.Read(bytes, 0);
                target.Write(bytes, 0);
                target.SyncData();
            }

            disk.SyncDirectory(Folder);
        }
    }
}
