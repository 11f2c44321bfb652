using System.Collections.Immutable;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;
using RaftLog.Server;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Backups;

/// <summary>An offline backup of a stopped cluster, and the records that the cluster had acknowledged.</summary>
internal sealed record ClusterSnapshot(
    SimulatedDisk Disk,
    MetadataImage Image,
    ImmutableDictionary<RaftGroupId, PartitionLedger> Ledgers
);

/// <summary>
/// A cluster of one broker, running or stopped. The checker reads the broker's metadata and catalogs.
/// </summary>
internal sealed class ModelCluster(string name, Bucket bucket, ClusterSnapshot origin) : IObjectStore
{
    /// <summary>The shortest silence after which a take-over may delete.</summary>
    private static readonly TimeSpan SilenceMin = TimeSpan.FromMinutes(15);

    private MetadataImage _stoppedImage = origin.Image;
    private List<Listing> _stoppedCatalogs = [];
    private (string Folder, TimeSpan At) _published = ("", TimeSpan.Zero);
    private TimeSpan _protectedFrom;
    private BrokerServer? _broker;

    internal string Name => name;

    internal Bucket Bucket => bucket;

    internal AdminClient Admin => field ??= new(new KafkaClient(CreateCluster(), $"client of {name}"));

    internal Machine Machine => Admin.Client.Cluster[1];

    internal bool IsRunning => _broker is not null;

    internal MetadataImage Image => _broker?.Member.Metadata.Image ?? _stoppedImage;

    /// <summary>The partitions that serve clients, by topic name and index.</summary>
    internal List<Partition> Partitions => [.. Groups.Select(Find).OfType<Partition>()];

    internal string? BackupId => Image.Backup?.Id;

    /// <summary>The acknowledged records. A restored partition has no ledger until the checker has read it.</summary>
    internal ImmutableDictionary<RaftGroupId, PartitionLedger> Ledgers { get; set; } = origin.Ledgers;

    /// <summary>Counts down to an outage of this cluster's connection to the store; null if none is planned.</summary>
    internal long? RequestsUntilOutage { get; set; }

    internal bool IsConnected => RequestsUntilOutage is null;

    /// <summary>True while the store does not know this history, which shares its folder with another.</summary>
    internal bool IsForked { get; set; }

    /// <summary>The folders that any cluster has taken over.</summary>
    internal HashSet<string> TakenOver { get; init; } = [];

    /// <summary>
    /// True in the cases for which ADR 0035 accepts that another cluster deletes this cluster's objects.
    /// </summary>
    internal bool IsUnprotected => IsForked || IsRetired || bucket.World.Now < _protectedFrom;

    /// <summary>
    /// The folder of the last history record. It is not the current one while a renewal cannot be stored.
    /// </summary>
    internal string PublishedFolder => _published.Folder;

    internal IReadOnlyList<Listing> Catalogs => IsRunning ? Partitions.ConvertAll(CatalogOf) : _stoppedCatalogs;

    internal IEnumerable<RaftGroupId> Groups =>
        Image.TopicsByName.Values.SelectMany(static topic =>
            topic.Partitions.Select(each => topic.GroupOf(each.Index))
        );

    private bool IsRetired => TakenOver.Contains(_published.Folder) && bucket.World.Now - _published.At >= SilenceMin;

    internal static ClusterSnapshot NewDisk(ulong seed) => new(new SimulatedDisk(seed), MetadataImage.Empty, []);

    internal static Listing CatalogOf(Partition partition) =>
        new(partition.Id, partition.Tiering.Catalog.Rows, partition.Status.LogStartOffset);

    Task IObjectStore.PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        bucket.Put(key, content.ToArray(), name);
        if (Bucket.Is(key, ".history"))
            Published(Bucket.FolderOf(key));
        return Task.CompletedTask;
    }

    Task IObjectStore.ReadAsync(
        string key,
        long position,
        Memory<byte> destination,
        CancellationToken cancellationToken
    ) => bucket.Store.ReadAsync(key, position, destination, cancellationToken);

    Task<IReadOnlyList<StoredObject>> IObjectStore.ListAsync(string folder, CancellationToken cancellationToken) =>
        bucket.Store.ListAsync(folder, cancellationToken);

    Task IObjectStore.DeleteAsync(string key, CancellationToken cancellationToken)
    {
        bucket.Delete(key, name);
        return Task.CompletedTask;
    }

    internal async Task StartAsync()
    {
        var broker = await Machine.Start().Started;
        await WaitAsync(() => broker.Node.Host.Partitions.All(static each => each.Status.CanServe));
        _broker = broker;
    }

    /// <summary>Kills the broker, which abandons all work on the object store where it stands.</summary>
    internal ClusterSnapshot Stop()
    {
        (_stoppedImage, _stoppedCatalogs) = (Image, [.. Catalogs]);
        Machine.Kill();
        _broker = null;
        return new ClusterSnapshot(Machine.Disk.Clone(), _stoppedImage, Ledgers);
    }

    internal Partition? Find(RaftGroupId group) =>
        _broker is not null && _broker.Node.Host.TryGet(group, out var partition) && partition.Status.CanServe
            ? partition
            : null;

    /// <summary>Waits until each partition serves clients, or its restore has failed permanently.</summary>
    internal Task AwaitPartitionsAsync() =>
        WaitAsync(() =>
            Groups.All(group =>
                Find(group) is not null
                || _broker
                    ?.Member.Backup?.Leaders.ReadProgress()
                    .FailedRestores.Any(each => each.Partition.Group == group && !each.IsRunning) == true
            )
        );

    /// <summary>Returns the lost objects and pages whose records the broker may have evicted.</summary>
    internal IEnumerable<RemoteObject> FindLost(Partition partition, Offset? at = null) =>
        from each in bucket.Walk(CatalogOf(partition) with { Start = Offset.Zero }, at)
        where each.Row.Start.Offset < partition.Tiering.Catalog.LocalStart && !bucket.IsIntact(each.Key)
        select each.Row;

    /// <summary>Notes a history record. The other clusters read it within a lease.</summary>
    private void Published(string folder)
    {
        if (IsForked || IsRetired)
            _protectedFrom = bucket.World.Now + (bucket.Options.DeleteDelay / 2);
        (_published, IsForked) = ((folder, bucket.World.Now), false);
    }

    private async Task WaitAsync(Func<bool> areOpen)
    {
        if (!await bucket.World.UntilAsync(areOpen, TimeSpan.FromMinutes(5)))
            throw new ViolationException("OperationsEnd", $"{name} does not open its partitions");
    }

    private SimulatedCluster CreateCluster()
    {
        var cluster = new SimulatedCluster(bucket.World, seeds: 1, Configure)
        {
            OpenStore = process => new StoreLink(this, process, NextStoreLatency),
            TuneTiering = _ => bucket.Options,
        };
        cluster[1].ReplaceDisk(origin.Disk.Clone());
        return cluster;

        static void Configure(BrokerOptions options)
        {
            options.Tiering.Url = StoreLink.Url;

            // The model pauses its brokers for minutes, which would count as a slow disk.
            options.Storage.SlowDiskThreshold = TimeSpan.Zero;
            options.Storage.WalSize = 0;
        }
    }

    private TimeSpan? NextStoreLatency()
    {
        bucket.Requests++;
        return --RequestsUntilOutage < 0 ? null : bucket.World.RandomTime(0, 2);
    }
}
