using System.Runtime.CompilerServices;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Server.Cluster.Partitions;
using RaftLog.Simulation;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator.Backups;

/// <summary>One run of a cluster's only broker: the product's replication, upload, backup and restore code.</summary>
internal sealed class ModelBroker : IBackupPeers, IRandom, IDisposable
{
    private static readonly ReplicationOptions Options = new()
    {
        TickInterval = TimeSpan.FromSeconds(1),
        ElectionTimeout = TimeSpan.FromSeconds(12),
        FreeDiskBytesMin = 0,
        ScrubBytesPerSecond = 0,
        Cleaner = new() { KeyMapBytes = 4096 },
        ClosesInParallel = false,
        DrainRoundsMax = int.MaxValue,
    };

    private readonly EventLoop _loop;
    private readonly DeterministicRandom _random;
    private readonly BrokerProcess _process;
    private readonly ManualFlushScheduler _flushes = new();
    private readonly List<PartitionReport> _reports = [];
    private readonly HashSet<RaftGroupId> _held = [];
    private readonly DataDirectory _directory;
    private readonly StateJournal _journal;
    private readonly ReplicationHost _host;
    private readonly ConfigApplier _configs;
    private readonly RestoringReplicas _restoring;

    internal ModelBroker(Bucket bucket, ModelCluster cluster, DeterministicRandom random)
    {
        (_loop, _random) = (bucket.Loop, random);
        _process = new BrokerProcess(_loop, cluster.Name);
        Metadata = new SoleController(cluster.Metadata, random);
        var node = Metadata.SelfId;
        _directory = DataDirectory.Open(
            cluster.Disk,
            new DataDirectoryOptions
            {
                Location = cluster.Name,
                NodeId = node,
                BootId = "boot",
                CreatedBy = "simulator",
            }
        );
        _journal = StateJournal.Open(_directory, _flushes);
        var link = new BucketLink(bucket, cluster, _process, random);
        var storage = new RemoteStorage(link, bucket.Options, node, Time, _process);
        _host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = _directory,
                Journal = _journal,
                Flusher = _flushes,
                Io = new InlineIoScheduler(),
                Payloads = Payloads,
                TailBudget = new TailCacheBudget(1 << 20),
                Transport = new NoPeers(),
                Random = this,
                Remote = storage,
                Time = Time,
                Loggers = _process,
                Options = Options,
            }
        );
        _configs = new ConfigApplier(_host, Metadata.Configs);
        var self = new ReplicaIdentity(node, _directory.NodeUuid);
        _restoring = new RestoringReplicas(_host, storage, self, () => Image, Time, _process, CancellationToken.None);
        Backup = new ClusterBackup(storage, _host, Metadata, Metadata, _restoring, Time) { Peers = this };
        _process.AfterEvent = Settle;
        _process.Run(Start);
    }

    internal SoleController Metadata { get; }

    internal MetadataImage Image => Metadata.Image;

    internal ClusterBackup Backup { get; }

    internal TimeProvider Time => _process.Time;

    internal PayloadPool Payloads { get; } = new(poisonOnReturn: true);

    /// <summary>True while a replica is being restored, and has not failed permanently.</summary>
    internal bool IsRestoring => _held.Count > _restoring.Failures.Count(static each => !each.IsRunning);

    /// <summary>The partitions that are open, by topic name and index.</summary>
    internal List<Partition> Partitions =>
        [
            .. from topic in Image.TopicsByName.Values
            from each in topic.Partitions
            let partition = Find(topic.GroupOf(each.Index))
            where partition is not null
            select partition,
        ];

    public int Next(int exclusiveMax) => _random.Next(exclusiveMax);

    public Task<PublishedBackup> PublishAsync(CancellationToken cancellationToken) =>
        Backup.Publisher.PublishAsync(cancellationToken);

    public Task<IReadOnlyList<PartitionUpload>> UploadAsync(
        NodeId broker,
        PublishedBackup backup,
        UploadOrder order,
        CancellationToken cancellationToken
    ) => Backup.Leaders.UploadAsync(backup, order);

    public Task<BrokerProgress?> ReadProgressAsync(NodeId broker, CancellationToken cancellationToken) =>
        Task.FromResult<BrokerProgress?>(Backup.Leaders.ReadProgress());

    /// <summary>Closes the logs cleanly, and abandons all work on the object store where it stands.</summary>
    public void Dispose()
    {
        _process.AfterEvent = null;
        _process.Run(() =>
        {
            _host.Dispose();
            _flushes.FlushAll();
            _journal.Dispose();
            _directory.Dispose();
            _process.HasEnded = true;
        });
        _process.Dispose();
    }

    internal Partition? Find(RaftGroupId group) => _host.TryGet(group, out var partition) ? partition : null;

    internal void ServeShareGroups(IShareHost shares) => Run(() => _host.ServeShareGroups(shares));

    internal void Run(Action action) => _process.Run(action);

    /// <summary>Runs an operation on this broker, and all brokers' events until the operation has ended.</summary>
    internal T Await<T>(Func<Task<T>> start, [CallerMemberName] string operation = "")
    {
        Task<T> task = null!; // Run sets it
        _process.Run(() => task = start());
        _loop.RunUntil(() => task.IsCompleted, operation);
        return task.GetAwaiter().GetResult();
    }

    private void Start()
    {
        Metadata.Decide(static machine => machine.DecideForm());
        var registration = new BrokerImage
        {
            Id = Metadata.SelfId,
            NodeUuid = _directory.NodeUuid,
            Endpoints = [new BrokerEndpoint("external", "broker.invalid", 9092, "PLAINTEXT")],
            FormatLevelMin = ClusterFeatures.FormatLevelMin,
            FormatLevelMax = ClusterFeatures.FormatLevelMax,
        };
        Invariant.Check(Metadata.Decide(machine => machine.DecideRegisterBroker(registration)).Succeeded);
        Metadata.Committed += Apply;
        Apply(MetadataImage.Empty, Image);
        _ = Backup.RunAsync(CancellationToken.None);
    }

    /// <summary>Does the work of <see cref="PartitionApplier"/>, which needs the thread pool.</summary>
    private void Apply(MetadataImage before, MetadataImage image)
    {
        Backup.ApplyMetadata(image);
        if (ReferenceEquals(before.TopicsById, image.TopicsById))
            return;
        _host.DeletePartitions(
            from topic in before.TopicsByName.Values
            where !image.TopicsById.ContainsKey(topic.Id)
            from partition in topic.Partitions
            select (topic.GroupOf(partition.Index), new TopicPartition(topic.Name, partition.Index))
        );
        foreach (var topic in image.TopicsByName.Values)
        {
            foreach (var partition in topic.Partitions.Where(each => Find(topic.GroupOf(each.Index)) is null))
            {
                if (_restoring.Holds(image, topic, partition, () => _configs.PartitionSettingsOf(image, topic)))
                    _held.Add(topic.GroupOf(partition.Index));
                else
                    Open(topic, partition);
            }
        }
    }

    private void Open(TopicImage topic, PartitionImage partition)
    {
        var (group, name) = (topic.GroupOf(partition.Index), new TopicPartition(topic.Name, partition.Index));
        if (partition.Survivor is { } survivor)
            _host.UncleanRecovery.ContinueAsSoleVoter(group, name, survivor.Epoch);
        _host.OpenPartition(
            group,
            name,
            [new Member(Metadata.SelfId, _directory.NodeUuid)],
            _configs.PartitionSettingsOf(Image, topic)
        );
    }

    /// <summary>Opens the restored replicas, flushes the logs, and reports the leaders.</summary>
    private void Settle()
    {
        if (_held.Count > 0)
        {
            foreach (var group in _restoring.TakeFinished())
            {
                _held.Remove(group);
                if (Image.TopicsById.TryGetValue(group.TopicId, out var topic))
                    Open(topic, topic.Partitions[group.Partition]);
            }
        }

        _flushes.FlushAll();
        _host.TakeReports(_reports);
        foreach (var report in _reports)
        {
            var row = new PartitionReportRow(
                report.Group,
                report.Term,
                report.InSync,
                [new(Metadata.SelfId, _directory.NodeUuid)],
                [],
                report.ConfigurationIndex,
                report.Number
            );
            Metadata.Decide(machine => machine.DecideReportPartitions(Metadata.SelfId, [row]));
        }

        _reports.Clear();
    }
}
