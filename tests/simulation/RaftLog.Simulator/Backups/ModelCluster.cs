using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;
using RaftLog.Simulation;

namespace RaftLog.Simulator.Backups;

/// <summary>An offline backup of a stopped cluster, and the records that the cluster had acknowledged.</summary>
internal sealed record ClusterSnapshot(
    SimulatedDisk Disk,
    MetadataLog Metadata,
    ImmutableDictionary<RaftGroupId, PartitionLedger> Ledgers
);

/// <summary>A cluster of the backup model, running or stopped.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Stop disposes the broker, which holds only simulated resources.")]
internal sealed class ModelCluster(string name, Bucket bucket, ClusterSnapshot origin, DeterministicRandom random)
{
    /// <summary>The shortest silence after which a take-over may delete.</summary>
    private static readonly TimeSpan SilenceMin = TimeSpan.FromMinutes(15);

    private MetadataLog _stoppedMetadata = origin.Metadata;
    private List<Listing> _stoppedCatalogs = [];
    private (string Folder, TimeSpan At) _published = ("", TimeSpan.Zero);
    private TimeSpan _protectedFrom;
    private ModelBroker? _broker;

    internal string Name => name;

    internal Bucket Bucket => bucket;

    internal SimulatedDisk Disk { get; } = origin.Disk.Clone();

    internal bool IsRunning => _broker is not null;

    internal ModelBroker Broker => _broker ?? throw new InvalidOperationException($"{name} is stopped.");

    internal MetadataLog Metadata => _broker?.Metadata.Log ?? _stoppedMetadata;

    internal MetadataImage Image => Metadata.Image;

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
    internal bool IsUnprotected => IsForked || IsRetired || bucket.Loop.Now < _protectedFrom;

    /// <summary>
    /// The folder of the last history record. It is not the current one while a renewal cannot be stored.
    /// </summary>
    internal string PublishedFolder => _published.Folder;

    internal IReadOnlyList<Listing> Catalogs => _broker?.Partitions.ConvertAll(CatalogOf) ?? _stoppedCatalogs;

    internal IEnumerable<RaftGroupId> Groups =>
        Image.TopicsByName.Values.SelectMany(static topic =>
            topic.Partitions.Select(each => topic.GroupOf(each.Index))
        );

    private bool IsRetired => TakenOver.Contains(_published.Folder) && bucket.Loop.Now - _published.At >= SilenceMin;

    internal static ClusterSnapshot NewDisk(ulong seed) =>
        new(new SimulatedDisk(seed), new MetadataLog(MetadataImage.Empty, 0, 0), []);

    internal static Listing CatalogOf(Partition partition) =>
        new(partition.Id, partition.Tiering.Catalog.Rows, partition.Status.LogStartOffset);

    internal void Start() => _broker = new ModelBroker(bucket, this, random);

    internal ClusterSnapshot Stop()
    {
        (_stoppedMetadata, _stoppedCatalogs) = (Metadata, [.. Catalogs]);
        Broker.Dispose();
        _broker = null;

        // The replicas that were being restored still have open files.
        Disk.Crash(CrashMode.KeepingAll);
        return new ClusterSnapshot(Disk.Clone(), _stoppedMetadata, Ledgers);
    }

    /// <summary>Notes a history record. The other clusters read it within a lease.</summary>
    internal void Published(string folder)
    {
        if (IsForked || IsRetired)
            _protectedFrom = bucket.Loop.Now + (bucket.Options.DeleteDelay / 2);
        (_published, IsForked) = ((folder, bucket.Loop.Now), false);
    }

    /// <summary>Returns the lost objects and pages whose records the broker may have evicted.</summary>
    internal IEnumerable<RemoteObject> FindLost(Partition partition, Offset? at = null) =>
        from each in bucket.Walk(CatalogOf(partition) with { Start = Offset.Zero }, at)
        where each.Row.Start.Offset < partition.Tiering.Catalog.LocalStart && !bucket.IsIntact(each.Key)
        select each.Row;
}
