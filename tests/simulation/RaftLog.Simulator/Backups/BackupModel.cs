using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Simulation;
using RaftLog.Storage.Objects;

namespace RaftLog.Simulator.Backups;

/// <summary>
/// Draws the actions of operators, producers and faults for several clusters that share a bucket (ADR 0035).
/// </summary>
internal sealed partial class BackupModel
{
    private const int Steps = 50;
    private const int RunningMax = 3;
    private const int TopicsMax = 3;

    /// <summary>A deleted topic can hold a source, which is found unused and deleted by later daily sweeps.</summary>
    private const int GarbageLongDelaysMax = 5;

    private static readonly string[] Names = ["a", "b", "c", "d"];
    private static readonly string[] DamagedKinds = [".log", ".log", ".page", ".manifest", ".metadata", ".history"];

    private readonly DeterministicRandom _random;
    private readonly EventLoop _loop;
    private readonly Bucket _bucket;
    private readonly RecordLedger _records;
    private readonly List<ModelCluster> _clusters = [];
    private readonly List<ClusterSnapshot> _snapshots = [];
    private readonly HashSet<string> _takenOver = [];
    private int _started;

    private BackupModel(ulong seed, TextWriter? trace)
    {
        (_random, _loop) = (new DeterministicRandom(seed), new EventLoop(trace));
        var deleteDelay = TimeSpan.FromMinutes(Pick([4, 10, 20]));
        _bucket = new Bucket(
            _loop,
            new RemoteStorageOptions
            {
                DeleteDelay = deleteDelay,
                UploadInterval = deleteDelay / (2 + _random.Next(6)),
                ObjectBytes = Pick([1000, 2000, 30_000]),
                BlockBytes = 1000,
                CacheBytes = 10_000,
                PageRows = 2 + _random.Next(3),
            }
        );
        _bucket.Deleting += (key, deleter) => ObjectClaims.CheckDeletion(_clusters, key, deleter);
        _records = new RecordLedger(_random.Fork());
    }

    private RemoteStorageOptions Options => _bucket.Options;

    private List<ModelCluster> Running => _clusters.FindAll(static each => each.IsRunning);

    internal static Outcome Run(ulong seed, TextWriter? trace = null)
    {
        var model = new BackupModel(seed, trace);
        string? violation = null;
        try
        {
            model.RunSteps();
            model.CollectGarbage();
        }
        catch (Exception e)
        {
            violation = e is ViolationException ? e.Message : $"NothingThrows: {e}";
        }

        return new Outcome(violation, model._loop.TraceHash, model._loop.Statistics);
    }

    /// <summary>Runs an operator's command. Returns the reason that it was rejected, or null.</summary>
    private static string? Attempt(ModelCluster cluster, Action command)
    {
        try
        {
            command();
            return null;
        }
        catch (Exception e) when (e is BackupException || (e is ObjectStoreException && !cluster.IsConnected))
        {
            cluster.Bucket.Loop.Note($"{cluster.Name} rejects the command: {e.Message}");
            return e.Message;
        }
    }

    private void RunSteps()
    {
        // Each seed leaves out some kinds of steps, so that the others meet more often.
        (int Weight, Action<ModelCluster> Step)[] kinds =
        [
            (12, Write),
            (8, _ => PassTime()),
            (5, BackUp),
            (3, _ => RestoreCluster()),
            (Sometimes(4), Trim),
            (Sometimes(2), CreateTopic),
            (Sometimes(2), DeleteTopic),
            (Sometimes(3), Restart),
            (Sometimes(2), Stop),
            (Sometimes(2), _ => Return()),
            (Sometimes(2), RollBack),
            (Sometimes(1), _ => StartCopy()),
            (Sometimes(2), TakeOver),
            (Sometimes(3), RestoreTopic),
            (Sometimes(2), Detach),
            (Sometimes(1), DeleteUnusedFolder),
            (Sometimes(2), SkipLost),
            (Sometimes(3), ToggleOutage),
            (_random.Chance(0.5) ? 3 : 0, _ => DamageObject()),
        ];
        Action<ModelCluster>[] steps = [.. kinds.SelectMany(static each => Enumerable.Repeat(each.Step, each.Weight))];
        var first = StartCluster(ModelCluster.NewDisk(_random.NextUInt64()));
        CreateTopic(first);
        CreateTopic(first);
        for (var i = 0; i < Steps; i++)
        {
            if (Running.Count == 0 && _random.Chance(0.7))
                RestoreCluster();
            if (Running.Count == 0)
                Return();
            Pick(steps)(Pick(Running));
        }

        int Sometimes(int weight) => _random.Chance(0.75) ? weight : 0;
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Step(string kind, string detail)
    {
        _loop.Statistics.Sometimes(kind);
        _loop.Note($"== {kind}: {detail}");
    }

    private ModelCluster StartCluster(ClusterSnapshot origin)
    {
        if (Running.Count == RunningMax)
            Stop(Pick(Running));
        var cluster = new ModelCluster($"cluster{++_started}", _bucket, origin, _random.Fork())
        {
            TakenOver = _takenOver,
        };
        _clusters.Add(cluster);
        cluster.Start();
        return cluster;
    }

    private void Pass(TimeSpan duration) => _loop.Pass(duration, slack: Options.DeleteDelay / 8);

    private void PassTime()
    {
        var limit = _random.Next(20) switch
        {
            0 => Options.LongDelay * 1.5,
            < 5 => TimeSpan.FromMinutes(15) + (Options.DeleteDelay * 4),
            < 10 => Options.DeleteDelay * 3,
            _ => Options.UploadInterval,
        };
        var duration = limit * (0.5 + (_random.Next(50) / 100.0));
        Step("wait", $"{duration}");

        // Failed requests are expensive to simulate, and a stopped cluster is as silent.
        foreach (var cluster in duration > Options.LongDelay / 2 ? _clusters : [])
            cluster.RequestsUntilOutage = null;
        Pass(duration);
    }

    private void CreateTopic(ModelCluster cluster)
    {
        var name = Pick(Names);
        if (cluster.Image.TopicsByName.Count >= TopicsMax || cluster.Image.TopicsByName.ContainsKey(name))
            return;
        Dictionary<string, string?> configs = new()
        {
            [TopicConfigs.RemoteStorageEnable] = "true",
            [TopicConfigs.RetentionMs] = "-1",
            [TopicConfigs.SegmentBytes] = "1500",
        };
        var kind = Pick(["evicting", "evicting", "plain", "compacted"]);
        if (kind == "evicting")
            configs[TopicConfigs.LocalRetentionBytes] = "0";
        if (kind == "compacted")
            (configs[TopicConfigs.CleanupPolicy], configs[TopicConfigs.DeleteRetentionMs]) = ("compact", "1000");
        var topic = new NewTopic
        {
            Name = name,
            Id = cluster.Broker.Metadata.NewTopicId(),
            Partitions = Pick([1, 1, 2]),
            ReplicationFactor = 1,
            Configs = [.. configs],
        };
        Step("create topic", $"{cluster.Name} {name} {topic.Id.ToKafkaString()} {kind}");
        Decide(cluster, machine => machine.DecideCreateTopics([topic], validateOnly: false));
        foreach (
            var group in cluster
                .Image.TopicsById[topic.Id]
                .Partitions.Select(each => new RaftGroupId(topic.Id, each.Index))
        )
            cluster.Ledgers = cluster.Ledgers.Add(group, new PartitionLedger([], Offset.Zero));
    }

    private void DeleteTopic(ModelCluster cluster)
    {
        if (cluster.Image.TopicsByName.IsEmpty)
            return;
        var topic = Pick([.. cluster.Image.TopicsByName.Values]);
        Step("delete topic", $"{cluster.Name} {topic.Name}");
        _deletedTopics.Add(topic.Id);
        Decide(cluster, machine => machine.DecideDeleteTopics([new TopicToDelete(null, topic.Id)]));
    }

    private static void Decide<T>(ModelCluster cluster, Func<MetadataMachine, Decision<T>> decide) =>
        cluster.Broker.Run(() => cluster.Broker.Metadata.Decide(decide));

    /// <summary>Returns the partitions that have a ledger, after reading those that a restore has created.</summary>
    private List<Partition> KnownPartitions(ModelCluster cluster)
    {
        if (cluster.IsConnected)
        {
            _loop.RunUntil(() => !cluster.Broker.IsRestoring, "the restore of a replica");
            foreach (var partition in cluster.Broker.Partitions.Where(each => !cluster.Ledgers.ContainsKey(each.Id)))
                Adopt(cluster, partition, isComplete: false);
        }

        return cluster.Broker.Partitions.FindAll(each => cluster.Ledgers.ContainsKey(each.Id));
    }

    private void Write(ModelCluster cluster)
    {
        if (cluster.Image.TopicsByName.IsEmpty)
            CreateTopic(cluster);
        Step("write", cluster.Name);
        var (partitions, isSlow) = (KnownPartitions(cluster), _random.Chance(0.15));

        // Slow producers leave small objects, which are merged.
        for (var rounds = isSlow ? 10 : 1; rounds > 0; rounds--)
        {
            foreach (var partition in partitions)
            {
                for (var batches = _random.Next(isSlow ? 3 : 10); batches > 0; batches--)
                    _records.Write(cluster, partition);
            }

            if (isSlow)
                Pass(Options.UploadInterval);
        }
    }

    private void Trim(ModelCluster cluster)
    {
        if (KnownPartitions(cluster).FindAll(static each => each.Settings.Compaction is null) is not [_, ..] partitions)
            return;
        var partition = Pick(partitions);
        var (start, end) = (partition.Status.LogStartOffset, partition.Status.HighWatermark);
        var before = _random.Chance(0.3) ? end : start + _random.NextInt64(end - start + 1);
        Step("trim", $"{cluster.Name} {partition.Name} before {before}");
        Invariant.Check(cluster.Broker.Await(() => partition.TrimAsync(before)).Status == ReadStatus.Ok);
        cluster.Ledgers = cluster.Ledgers.SetItem(partition.Id, cluster.Ledgers[partition.Id] with { Start = before });
        _trimmed[partition.Id] = Offset.Max(before, _trimmed.GetValueOrDefault(partition.Id));
    }

    private void CheckRecords(ModelCluster cluster)
    {
        foreach (var partition in cluster.IsConnected ? KnownPartitions(cluster) : [])
        {
            var reading = _records.Read(cluster, partition);
            _records.Compare(
                "RecordsStay",
                $"{partition.Name} of {cluster.Name}",
                cluster.Ledgers[partition.Id],
                reading
            );
        }
    }

    private void Stop(ModelCluster cluster)
    {
        Step("stop", cluster.Name);
        _snapshots.Add(cluster.Stop());
    }

    private void Restart(ModelCluster cluster)
    {
        Stop(cluster);
        Resume(cluster);
    }

    private void Return()
    {
        if (Running.Count < RunningMax && _clusters.FindAll(static each => !each.IsRunning) is [_, ..] stopped)
            Resume(Pick(stopped));
    }

    private void Resume(ModelCluster cluster)
    {
        Step("start", cluster.Name);
        cluster.Start();
        NoteFork(cluster);
        if (_random.Chance(0.5))
            CheckRecords(cluster);
    }

    /// <summary>
    /// The abandoned history remains as a stopped cluster, whose backup must stay, and which may return.
    /// </summary>
    private void RollBack(ModelCluster cluster)
    {
        var folders = new[] { cluster.BackupId, cluster.Image.Backup?.PreviousId };
        if (_snapshots.FindAll(each => folders.Contains(each.Metadata.Image.Backup?.Id ?? "")) is not [_, ..] earlier)
            return;
        Stop(cluster);
        Fork("roll back", Pick(earlier));
    }

    private void StartCopy()
    {
        if (_snapshots.Count > 0)
            Fork("start copy", Pick(_snapshots));
    }

    private void Fork(string kind, ClusterSnapshot snapshot)
    {
        var cluster = StartCluster(snapshot);
        Step(kind, $"{cluster.Name} in {cluster.BackupId} at revision {cluster.Image.Backup?.Revision.Number}");
        cluster.IsForked = true;
        NoteFork(cluster);
    }

    /// <summary>
    /// A copy that has the folder's last stored revision cannot be told from the original. The copy may keep the
    /// folder, and the original is then like a cluster that was rolled back.
    /// </summary>
    private void NoteFork(ModelCluster started)
    {
        foreach (var other in _clusters.Where(each => each != started && each.BackupId == started.BackupId))
            other.IsForked |= other.Image.Backup?.Revision.Number <= started.Image.Backup?.Revision.Number + 1;
    }

    private void ToggleOutage(ModelCluster cluster)
    {
        cluster.RequestsUntilOutage = cluster.IsConnected && _random.Chance(0.6) ? _random.Next(100) : null;
        Step("outage", $"{cluster.Name} after {cluster.RequestsUntilOutage} requests");
    }

    private void DamageObject()
    {
        var kind = Pick(DamagedKinds);
        if (_bucket.Keys.FindAll(key => Bucket.Is(key, kind)) is not [_, ..] keys)
            return;
        var (key, removes) = (Pick(keys), _random.Chance(0.5));
        if (_random.Chance(0.5))
            key = keys.FindLast(each => Path.GetDirectoryName(each) == Path.GetDirectoryName(key)) ?? key;
        Step(removes ? "remove object" : "corrupt object", key);
        if (removes)
            _bucket.Store.Objects.TryRemove(key, out _);
        else
            _bucket.Corrupt(key, _random.Next(int.MaxValue));

        // Nothing in a folder shows that its newest metadata was removed.
        if (removes && kind == ".metadata")
            _promises.Remove(Bucket.FolderOf(key));
    }

    /// <summary>
    /// Keeps one cluster, which takes over its sources, and waits until only needed objects are left.
    /// </summary>
    private void CollectGarbage()
    {
        foreach (var cluster in _clusters.ToList())
        {
            cluster.RequestsUntilOutage = null;
            if (cluster.IsRunning)
                CheckRecords(cluster);
        }

        if (Running.Count == 0)
            Return();
        var survivor = Pick(Running);
        Running.FindAll(each => each != survivor).ForEach(Stop);
        _clusters.RemoveAll(each => each != survivor);
        SkipLost(survivor);
        if (TryBackUp(survivor, Verified) is not { Incomplete: [] })
            return;
        Step("collect garbage", survivor.Name);
        foreach (var source in survivor.Image.Backup?.Sources ?? [])
            TakeOver(survivor, source);
        var kept = survivor.Image.Backup?.TakenOver.Add(survivor.BackupId ?? "") ?? ImmutableArray<string>.Empty;
        _bucket.Folders.Except(kept).ToList().ForEach(DeleteFolder);

        var deadline = _loop.Now + (Options.LongDelay * GarbageLongDelaysMax);
        var folder = survivor.BackupId;
        while (ObjectClaims.FindGarbage(survivor) is { } garbage)
        {
            // The manifests of a failed restore can cause a renewal, and the old folder then holds what they list.
            if (folder is not null && survivor.BackupId != folder)
                TakeOver(survivor, folder);
            folder = survivor.BackupId;
            if (_loop.Now > deadline)
                throw new ViolationException("GarbageIsDeleted", $"{survivor.Name} keeps {garbage}");
            Pass(Options.LongDelay / 4);
        }

        CheckRecords(survivor);
    }
}
