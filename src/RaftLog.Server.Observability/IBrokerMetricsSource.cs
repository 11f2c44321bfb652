using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>
/// The broker state read by a scrape. It uses values that partitions have published, and takes no partition locks.
/// </summary>
public interface IBrokerMetricsSource
{
    /// <summary>
    /// One sample for each replica on this broker, internal topics included. Called by one scrape at a time.
    /// </summary>
    IEnumerable<PartitionSample> Partitions();

    /// <summary>One sample for each filesystem with log data; empty when logs are in memory.</summary>
    IEnumerable<DiskSample> Disks();

    /// <summary>The cluster as this broker sees it.</summary>
    ClusterSample Cluster();
}

/// <summary>One replica at the time of a scrape.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's number.</param>
/// <param name="Role">The replica's Raft role.</param>
/// <param name="LeaderId">The leader's node id; -1 when none is known.</param>
/// <param name="LogStartOffset">First readable offset.</param>
/// <param name="HighWatermark">Exclusive end of the committed prefix.</param>
/// <param name="LogEndOffset">The offset the next record will get.</param>
/// <param name="Replicas">Replicas the partition should have.</param>
/// <param name="InSyncReplicas">
/// The ISR size reported to clients. Only the leader knows it; other replicas report 0.
/// </param>
/// <param name="InSyncReplicasMin">The topic's <c>min.insync.replicas</c>, capped at the replica count.</param>
/// <param name="SizeBytes">The size of the replica's log.</param>
/// <param name="Segments">The number of segment files in the replica's log.</param>
public readonly record struct PartitionSample(
    string Topic,
    int Partition,
    ReplicaRole Role,
    int LeaderId,
    long LogStartOffset,
    long HighWatermark,
    long LogEndOffset,
    int Replicas,
    int InSyncReplicas,
    int InSyncReplicasMin,
    long SizeBytes,
    int Segments
)
{
    /// <summary>True for an internal topic, such as <c>__consumer_offsets</c>.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Exclusive end of what read_committed consumers may see; null when that is the high watermark.</summary>
    public long? LastStableOffset { get; init; }

    /// <summary>True if this replica may have lost records and a leader has not yet refilled it.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>True if the replica is in service but has corrupt records.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>False if the replica's files cannot be opened. Only its name and leader are known then.</summary>
    public bool IsOpen { get; init; } = true;
}

/// <summary>A replica's Raft role, as reported in metrics.</summary>
public enum ReplicaRole
{
    /// <summary>A follower, candidate or learner, with or without a known leader.</summary>
    Follower,

    /// <summary>The leader.</summary>
    Leader,

    /// <summary>Stopped because its disk or its log failed.</summary>
    Failed,
}

/// <summary>The cluster as one broker sees it at the time of a scrape.</summary>
/// <param name="ControllerId">The node id of the controller; -1 when none is known.</param>
/// <param name="IsController">True on the controller.</param>
/// <param name="Brokers">The number of registered brokers.</param>
/// <param name="FencedBrokers">The number of fenced brokers.</param>
/// <param name="Peers">The number of other known brokers.</param>
/// <param name="ConnectedPeers">The number of connected peers.</param>
/// <param name="MetadataIndex">This broker's metadata commit index.</param>
/// <param name="MetadataRole">This broker's role in the metadata group.</param>
/// <param name="QuiescedGroups">The number of quiesced Raft groups on this broker.</param>
public readonly record struct ClusterSample(
    int ControllerId,
    bool IsController,
    int Brokers,
    int FencedBrokers,
    int Peers,
    int ConnectedPeers,
    long MetadataIndex,
    ReplicaRole MetadataRole,
    int QuiescedGroups
)
{
    /// <summary>The number of partitions led by this broker that are being reassigned.</summary>
    public int Moves { get; init; }

    internal bool IsInMaintenance { get; init; }

    /// <summary>True on the controller while the balancer cannot recreate lost replicas.</summary>
    internal bool IsBalancerBlocked { get; init; }

    /// <summary>The balancer's state; null except on the controller.</summary>
    internal string? BalancerState { get; init; }

    /// <summary>False for a while after a wall-clock jump. Time-based deletion is suspended meanwhile.</summary>
    public bool IsClockTrusted { get; init; } = true;

    /// <summary>The largest clock skew between two brokers. Zero except on the controller.</summary>
    public TimeSpan ClockDifference { get; init; }

    /// <summary>The number of messages to peers dropped since startup. Raft resends them where needed.</summary>
    public long MessagesDropped { get; init; }

    /// <summary>
    /// Each peer's lag in log entries, summed over the partitions that this broker leads. Null for a standalone broker.
    /// </summary>
    public IReadOnlyList<(int Peer, long Entries)>? FollowerLags { get; init; }
}

/// <summary>One filesystem at the time of a scrape.</summary>
/// <param name="Path">The data directory on it.</param>
/// <param name="FreeBytes">Bytes the broker could still write.</param>
/// <param name="TotalBytes">The filesystem's size.</param>
public readonly record struct DiskSample(string Path, long FreeBytes, long TotalBytes)
{
    /// <summary>True while produces are rejected for lack of disk space.</summary>
    public bool IsFull { get; init; }

    /// <summary>True while writes wait longer than <c>storage.slowDiskThreshold</c>.</summary>
    public bool IsSlow { get; init; }

    /// <summary>True while the disk is so much slower than others that the broker transfers its leaderships.</summary>
    public bool IsFailed { get; init; }

    /// <summary>The longest time that a write has recently waited.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>Null if the file system has no fixed number of inodes.</summary>
    internal (long Free, long Total)? Inodes { get; init; }

    /// <summary>The uses of the file system; null if unknown.</summary>
    internal IReadOnlyList<DiskHolder>? Holders { get; init; }
}
