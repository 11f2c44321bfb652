using RaftLog.Admin.Models;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Lag;
using RaftLog.Server.KafkaApi.Taps;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>
/// The observations of one replica. Counts cover the observation window; states are sampled at its end.
/// </summary>
/// <param name="Partition">The partition.</param>
/// <param name="Figures">The replica's offsets and health.</param>
internal sealed record ReplicaObservation(PartitionId Partition, ReplicaStats Figures)
{
    public string? Detail { get; init; }

    /// <summary>The leader known to this replica, which may be its own broker.</summary>
    public int? Leader { get; init; }

    /// <summary>The increase in the replica's term.</summary>
    public int Terms { get; init; }

    /// <summary>The log's growth in bytes.</summary>
    public long Growth { get; init; }

    /// <summary>True if entries waited for the disk throughout the window without any progress.</summary>
    public bool IsDiskStalled { get; init; }

    /// <summary>Null unless this replica is the leader and a majority of the voters is alive.</summary>
    public LeaderObservation? Led { get; init; }

    /// <summary>The clients that fetched from this follower; null on a leader.</summary>
    public IReadOnlyList<ReaderTally>? FollowerReaders { get; init; }

    internal ReplicaCondition? Trouble => Figures.Trouble;
}

/// <summary>Observations available only on the leader.</summary>
/// <param name="InSync">The ISR.</param>
/// <param name="InSyncMin">The minimum ISR size for acks=all.</param>
/// <param name="IsStalled">True if records stayed uncommitted throughout the window.</param>
/// <param name="HeldBackMoves">
/// The number of partitions sharing the replication throttle while it is saturated; otherwise null.
/// </param>
/// <param name="Transaction">The open transaction that held back the last stable offset.</param>
/// <param name="Unread">The consumer group's next record; null if not requested or not found in time.</param>
/// <param name="Readers">The clients that fetched from the partition, if requested.</param>
internal sealed record LeaderObservation(
    IReadOnlyList<int> InSync,
    int InSyncMin,
    bool IsStalled,
    int? HeldBackMoves,
    OpenTransaction? Transaction,
    NextRecord? Unread,
    IReadOnlyList<ReaderTally> Readers
)
{
    /// <summary>
    /// The brokers that a reassignment needs for a quorum. Null if the leader's release does not report them.
    /// </summary>
    public IReadOnlyList<int>? AwaitedVoters { get; init; }

    /// <summary>Null unless the topic is mirrored, or was promoted recently.</summary>
    public MirrorPartition? Mirror { get; init; }
}

/// <summary>A transaction that is open in a partition.</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="Offset">The transaction's first offset.</param>
/// <param name="Silence">The time since the producer last wrote to the partition.</param>
internal sealed record OpenTransaction(long ProducerId, long Offset, TimeSpan Silence);
