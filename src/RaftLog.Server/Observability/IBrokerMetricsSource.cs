namespace RaftLog.Server.Observability;

/// <summary>What the broker publishes for a scrape: values the owners of partitions left behind, not locks taken on them.</summary>
public interface IBrokerMetricsSource
{
    /// <summary>One sample for each replica on this broker, internal topics included. Called by one scrape at a time.</summary>
    IEnumerable<PartitionSample> Partitions();

    /// <summary>One sample for each filesystem with log data; empty when logs are in memory.</summary>
    IEnumerable<DiskSample> Disks();

    /// <summary>The cluster as this broker sees it.</summary>
    ClusterSample Cluster();
}

/// <summary>One replica at the time of a scrape.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's number.</param>
/// <param name="Role">What this replica is in its Raft group.</param>
/// <param name="LeaderId">The leader's node id; -1 when none is known.</param>
/// <param name="LogStartOffset">First readable offset.</param>
/// <param name="HighWatermark">Exclusive end of the committed prefix.</param>
/// <param name="LogEndOffset">The offset the next record will get.</param>
/// <param name="Replicas">Replicas the partition should have.</param>
/// <param name="InSyncReplicas">Replicas near the log end, as told to clients; the leader knows, others give 0.</param>
/// <param name="InSyncReplicasMin">The topic's <c>min.insync.replicas</c>, or all replicas where there are fewer.</param>
/// <param name="SizeBytes">Bytes of its log on this broker.</param>
/// <param name="Segments">Segment files of its log on this broker.</param>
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
    int Segments)
{
    /// <summary>True for a topic that brokers keep for themselves, such as <c>__consumer_offsets</c>.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Exclusive end of what read_committed consumers may see; null when that is the high watermark.</summary>
    public long? LastStableOffset { get; init; }

    /// <summary>True while this replica may lack records that it once had, until a leader has filled it again.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>True when some of its records do not read back, though it is in use.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>False when its files cannot be opened: nothing but the name and the leader is known then.</summary>
    public bool IsOpen { get; init; } = true;
}

/// <summary>What a replica is in its Raft group, as metrics tell it.</summary>
public enum ReplicaRole
{
    /// <summary>Follows a leader, waits for one, or asks for votes; it may be about to become a voter.</summary>
    Follower,

    /// <summary>Leads.</summary>
    Leader,

    /// <summary>Stopped because its disk or its log failed.</summary>
    Failed,
}

/// <summary>The cluster as one broker sees it at the time of a scrape.</summary>
/// <param name="ControllerId">The node id of the controller; -1 when none is known.</param>
/// <param name="IsController">True on the controller.</param>
/// <param name="Brokers">Brokers that are registered.</param>
/// <param name="FencedBrokers">Those of them that are fenced.</param>
/// <param name="Peers">Other brokers this one knows of.</param>
/// <param name="ConnectedPeers">Those of them it is connected to.</param>
/// <param name="MetadataIndex">The last committed index of the metadata here.</param>
/// <param name="MetadataRole">What this broker's replica of the metadata is in its group.</param>
/// <param name="SleepingGroups">Raft groups on this broker that sleep.</param>
public readonly record struct ClusterSample(
    int ControllerId,
    bool IsController,
    int Brokers,
    int FencedBrokers,
    int Peers,
    int ConnectedPeers,
    long MetadataIndex,
    ReplicaRole MetadataRole,
    int SleepingGroups)
{
    /// <summary>Partitions led here that are being moved to other brokers.</summary>
    public int Moves { get; init; }

    /// <summary>False for a while after the wall clock jumped: nothing is deleted by age then.</summary>
    public bool IsClockTrusted { get; init; } = true;

    /// <summary>The largest difference between the clocks of two brokers, known to the controller; zero elsewhere.</summary>
    public TimeSpan ClockDifference { get; init; }

    /// <summary>Messages to other brokers that were dropped since this one started; Raft sends again what matters.</summary>
    public long MessagesDropped { get; init; }

    /// <summary>How many entries of the partitions led here the replicas on each other broker lack; null for a broker that is alone.</summary>
    public IReadOnlyList<(int Peer, long Entries)>? FollowerLags { get; init; }
}

/// <summary>One filesystem at the time of a scrape.</summary>
/// <param name="Path">The data directory on it.</param>
/// <param name="FreeBytes">Bytes the broker could still write.</param>
/// <param name="TotalBytes">The filesystem's size.</param>
public readonly record struct DiskSample(string Path, long FreeBytes, long TotalBytes)
{
    /// <summary>True while produces are refused for want of room.</summary>
    public bool IsFull { get; init; }
}
