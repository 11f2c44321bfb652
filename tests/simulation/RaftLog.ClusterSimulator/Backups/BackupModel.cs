using System.Collections.Immutable;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;

namespace RaftLog.ClusterSimulator.Backups;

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

    /// <summary>A broker that sends the store no request for this long has finished its work.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromMilliseconds(40);

    private static readonly string[] Names = ["a", "b", "c", "d"];
    private static readonly string[] DamagedKinds = [".log", ".log", ".page", ".manifest", ".metadata", ".history"];

    private readonly DeterministicRandom _random;
    private readonly World _world;
    private readonly Bucket _bucket;
    private readonly RecordHistories _records;
    private readonly List<ModelCluster> _clusters = [];
    private readonly List<ClusterSnapshot> _snapshots = [];
    private readonly HashSet<string> _takenOver = [];
    private int _started;

    private BackupModel(World world)
    {
        (_random, _world) = (world.Random.Fork(), world);
        var deleteDelay = TimeSpan.FromMinutes(Pick([4, 10, 20]));
        _bucket = new Bucket(
            _world,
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
        _records = new RecordHistories(_random.Fork());
    }

    private RemoteStorageOptions Options => _bucket.Options;

    private List<ModelCluster> Running => _clusters.FindAll(static each => each.IsRunning);

    internal static async Task RunAsync(World world)
    {
        var model = new BackupModel(world);
        await model.RunStepsAsync();
        await model.CollectGarbageAsync();
    }

    private async Task RunStepsAsync()
    {
        // Each seed leaves out some kinds of steps, so that the others meet more often.
        (int Weight, Func<ModelCluster, Task> Step)[] kinds =
        [
            (12, WriteAsync),
            (8, _ => PassTimeAsync()),
            (5, BackUpAsync),
            (3, _ => RestoreClusterAsync()),
            (Sometimes(4), TrimAsync),
            (Sometimes(2), CreateTopicAsync),
            (Sometimes(2), DeleteTopicAsync),
            (Sometimes(3), RestartAsync),
            (Sometimes(2), AtOnce(Stop)),
            (Sometimes(2), _ => ReturnAsync()),
            (Sometimes(2), RollBackAsync),
            (Sometimes(1), _ => StartCopyAsync()),
            (Sometimes(2), TakeOverAsync),
            (Sometimes(3), RestoreTopicAsync),
            (Sometimes(2), DetachAsync),
            (Sometimes(1), DeleteUnusedFolderAsync),
            (Sometimes(2), SkipLostAsync),
            (Sometimes(3), AtOnce(ToggleOutage)),
            (_random.Chance(0.5) ? 3 : 0, AtOnce(_ => DamageObject())),
        ];
        Func<ModelCluster, Task>[] steps =
        [
            .. kinds.SelectMany(static each => Enumerable.Repeat(each.Step, each.Weight)),
        ];
        var first = AddCluster(ModelCluster.NewDisk(_random.NextUInt64()));
        await first.StartAsync();
        await CreateTopicAsync(first);
        await CreateTopicAsync(first);
        for (var i = 0; i < Steps; i++)
        {
            if (Running.Count == 0 && _random.Chance(0.7))
                await RestoreClusterAsync();
            if (Running.Count == 0)
                await ReturnAsync();
            await Pick(steps)(Pick(Running));
        }

        int Sometimes(int weight) => _random.Chance(0.75) ? weight : 0;

        static Func<ModelCluster, Task> AtOnce(Action<ModelCluster> step) =>
            cluster =>
            {
                step(cluster);
                return Task.CompletedTask;
            };
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private ModelCluster AddCluster(ClusterSnapshot origin)
    {
        if (Running.Count == RunningMax)
            Stop(Pick(Running));
        var cluster = new ModelCluster($"cluster{++_started}", _bucket, origin) { TakenOver = _takenOver };
        _clusters.Add(cluster);
        return cluster;
    }

    /// <summary>Lets time pass. The brokers are paused whenever they are idle, which makes idle hours cheap.</summary>
    private async Task PassAsync(TimeSpan duration)
    {
        for (var end = _world.Now + duration; _world.Now < end; )
        {
            var pause = TimeSpan.FromTicks(Math.Min((end - _world.Now).Ticks, Options.DeleteDelay.Ticks / 8));
            Running.ForEach(cluster => cluster.Machine.Pause(pause));
            await _world.DelayAsync(pause);
            for (long? seen = null; seen != _bucket.Requests; await _world.DelayAsync(IdleTime))
                seen = _bucket.Requests;
        }
    }

    private async Task PassTimeAsync()
    {
        var limit = _random.Next(20) switch
        {
            0 => Options.LongDelay * 1.5,
            < 5 => TimeSpan.FromMinutes(15) + (Options.DeleteDelay * 4),
            < 10 => Options.DeleteDelay * 3,
            _ => Options.UploadInterval,
        };
        var duration = limit * (0.5 + (_random.Next(50) / 100.0));
        _world.Count("wait", $"{duration}");

        // Failed requests are expensive to simulate, and a stopped cluster is as silent.
        foreach (var cluster in duration > Options.LongDelay / 2 ? _clusters : [])
            cluster.RequestsUntilOutage = null;
        await PassAsync(duration);
    }

    private async Task CreateTopicAsync(ModelCluster cluster)
    {
        var name = Pick(Names);
        if (cluster.Image.TopicsByName.Count >= TopicsMax || cluster.Image.TopicsByName.ContainsKey(name))
            return;
        Dictionary<string, string> configs = new()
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
        _world.Count("create topic", $"{cluster.Name} {name} {kind}");
        await cluster.Admin.CreateTopicAsync(
            name,
            Pick([1, 1, 2]),
            replicas: 1,
            configs.Select(static each => (each.Key, each.Value))
        );
        var topic = cluster.Image.TopicsByName[name];
        foreach (var group in topic.Partitions.Select(each => new RaftGroupId(topic.Id, each.Index)))
            cluster.Ledgers = cluster.Ledgers.Add(group, new PartitionLedger([], Offset.Zero));
    }

    private async Task DeleteTopicAsync(ModelCluster cluster)
    {
        if (cluster.Image.TopicsByName.IsEmpty)
            return;
        var topic = Pick([.. cluster.Image.TopicsByName.Values]);
        _world.Count("delete topic", $"{cluster.Name} {topic.Name}");
        _deletedTopics.Add(topic.Id);
        Invariant.Check((await cluster.Admin.TryDeleteTopicAsync(topic.Name)).Error() == ErrorCode.None);

        // A restore can bring the topic's id back, with the records of another history.
        cluster.Ledgers = cluster.Ledgers.RemoveRange(topic.Partitions.Select(each => topic.GroupOf(each.Index)));
    }

    /// <summary>Returns the partitions that have a ledger, after reading those that a restore has created.</summary>
    private async Task<List<Partition>> KnownPartitionsAsync(ModelCluster cluster)
    {
        if (cluster.IsConnected)
        {
            await cluster.AwaitPartitionsAsync();
            foreach (var partition in cluster.Partitions.Where(each => !cluster.Ledgers.ContainsKey(each.Id)))
                await AdoptAsync(cluster, partition, isComplete: false);
        }

        return cluster.Partitions.FindAll(each => cluster.Ledgers.ContainsKey(each.Id));
    }

    private async Task WriteAsync(ModelCluster cluster)
    {
        if (cluster.Image.TopicsByName.IsEmpty)
            await CreateTopicAsync(cluster);
        _world.Count("write", cluster.Name);
        var (partitions, isSlow) = (await KnownPartitionsAsync(cluster), _random.Chance(0.15));

        // Slow producers leave small objects, which are merged.
        for (var rounds = isSlow ? 10 : 1; rounds > 0; rounds--)
        {
            foreach (var partition in partitions)
            {
                for (var batches = _random.Next(isSlow ? 3 : 10); batches > 0; batches--)
                    await _records.WriteAsync(cluster, partition);
            }

            if (isSlow)
                await PassAsync(Options.UploadInterval);
        }
    }

    private async Task TrimAsync(ModelCluster cluster)
    {
        if (
            (await KnownPartitionsAsync(cluster)).FindAll(static each => each.Settings.Compaction is null)
            is not [_, ..] partitions
        )
            return;
        var partition = Pick(partitions);
        var (start, end) = (partition.Status.LogStartOffset, partition.Status.HighWatermark);
        var before = _random.Chance(0.3) ? end : start + _random.NextInt64(end - start + 1);
        _world.Count("trim", $"{cluster.Name} {partition.Name} before {before}");
        Invariant.Check((await cluster.Admin.TrimAsync(partition.Name, before.Value)).Error() == ErrorCode.None);
        cluster.Ledgers = cluster.Ledgers.SetItem(partition.Id, cluster.Ledgers[partition.Id] with { Start = before });
        _trimmed[partition.Id] = Offset.Max(before, _trimmed.GetValueOrDefault(partition.Id));
    }

    private async Task CheckRecordsAsync(ModelCluster cluster)
    {
        foreach (var partition in cluster.IsConnected ? await KnownPartitionsAsync(cluster) : [])
        {
            var reading = await _records.ReadAsync(cluster, partition);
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
        _world.Count("stop", cluster.Name);
        _snapshots.Add(cluster.Stop());
    }

    private async Task RestartAsync(ModelCluster cluster)
    {
        Stop(cluster);
        await ResumeAsync(cluster);
    }

    private async Task ReturnAsync()
    {
        if (Running.Count < RunningMax && _clusters.FindAll(static each => !each.IsRunning) is [_, ..] stopped)
            await ResumeAsync(Pick(stopped));
    }

    private async Task ResumeAsync(ModelCluster cluster)
    {
        _world.Count("start", cluster.Name);
        NoteFork(cluster);
        await cluster.StartAsync();
        if (_random.Chance(0.5))
            await CheckRecordsAsync(cluster);
    }

    /// <summary>
    /// The abandoned history remains as a stopped cluster, whose backup must stay, and which may return.
    /// </summary>
    private async Task RollBackAsync(ModelCluster cluster)
    {
        var folders = new[] { cluster.BackupId, cluster.Image.Backup?.PreviousId };
        if (_snapshots.FindAll(each => folders.Contains(each.Image.Backup?.Id ?? "")) is not [_, ..] earlier)
            return;
        Stop(cluster);
        await ForkAsync("roll back", Pick(earlier));
    }

    private async Task StartCopyAsync()
    {
        if (_snapshots.Count > 0)
            await ForkAsync("start copy", Pick(_snapshots));
    }

    private async Task ForkAsync(string kind, ClusterSnapshot snapshot)
    {
        var cluster = AddCluster(snapshot);
        _world.Count(kind, $"{cluster.Name} in {cluster.BackupId} at revision {cluster.Image.Backup?.Revision.Number}");
        cluster.IsForked = true;
        NoteFork(cluster);
        await cluster.StartAsync();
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
        _world.Count("outage", $"{cluster.Name} after {cluster.RequestsUntilOutage} requests");
    }

    private void DamageObject()
    {
        var kind = Pick(DamagedKinds);
        if (_bucket.Keys.FindAll(key => Bucket.Is(key, kind)) is not [_, ..] keys)
            return;
        var (key, removes) = (Pick(keys), _random.Chance(0.5));
        if (_random.Chance(0.5))
            key = keys.FindLast(each => Path.GetDirectoryName(each) == Path.GetDirectoryName(key)) ?? key;
        _world.Count(removes ? "remove object" : "corrupt object", key);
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
    private async Task CollectGarbageAsync()
    {
        foreach (var cluster in _clusters.ToList())
        {
            cluster.RequestsUntilOutage = null;
            if (cluster.IsRunning)
                await CheckRecordsAsync(cluster);
        }

        if (Running.Count == 0)
            await ReturnAsync();
        var survivor = Pick(Running);
        Running.FindAll(each => each != survivor).ForEach(Stop);
        _clusters.RemoveAll(each => each != survivor);
        await SkipLostAsync(survivor);
        if (await TryBackUpAsync(survivor) is not { Incomplete: [] })
            return;
        _world.Count("collect garbage", survivor.Name);
        foreach (var source in survivor.Image.Backup?.Sources ?? [])
            await TakeOverAsync(survivor, source);
        var kept = survivor.Image.Backup?.TakenOver.Add(survivor.BackupId ?? "") ?? ImmutableArray<string>.Empty;
        foreach (var id in _bucket.Folders.Except(kept))
            await DeleteFolderAsync(id);

        var deadline = _world.Now + (Options.LongDelay * GarbageLongDelaysMax);
        var folder = survivor.BackupId;
        while (ObjectClaims.FindGarbage(survivor) is { } garbage)
        {
            // The manifests of a failed restore can cause a renewal, and the old folder then holds what they list.
            if (folder is not null && survivor.BackupId != folder)
                await TakeOverAsync(survivor, folder);
            folder = survivor.BackupId;
            if (_world.Now > deadline)
                throw new ViolationException("GarbageIsDeleted", $"{survivor.Name} keeps {garbage}");
            await PassAsync(Options.LongDelay / 4);
        }

        await CheckRecordsAsync(survivor);
    }
}
