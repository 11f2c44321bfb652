using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Reading;

/// <summary>A consistent snapshot of a partition's status, readable from any thread.</summary>
public readonly record struct PartitionStatus
{
    /// <summary>Whether this broker's replica can be used at all.</summary>
    public required ReplicaHealth Health { get; init; }

    /// <summary>True when this replica leads its group in <see cref="LeaderEpoch"/>.</summary>
    public required bool IsLeader { get; init; }

    /// <summary>
    /// True if this leader has committed an entry in its term, so its high watermark covers every acknowledged write
    /// (Raft §8). Until then reads return no data (KP-23).
    /// </summary>
    public required bool CanServe { get; init; }

    /// <summary>
    /// True if this follower knows its leader and has an intact log. Its high watermark may trail the leader's.
    /// </summary>
    public bool CanServeAsFollower { get; init; }

    /// <summary>The current leader, or <see cref="NodeId.None"/> if unknown.</summary>
    public required NodeId Leader { get; init; }

    /// <summary>The group's term, which Kafka calls the leader epoch.</summary>
    public required Term LeaderEpoch { get; init; }

    /// <summary>
    /// The last known leader since this replica was opened, or <see cref="NodeId.None"/>. Keeps its value during
    /// elections and after the replica stops.
    /// </summary>
    public required NodeId NewestLeader { get; init; }

    /// <summary>The epoch of <see cref="NewestLeader"/>, or -1. Never decreases.</summary>
    public required Term NewestLeaderEpoch { get; init; }

    /// <summary>The first readable offset (inclusive).</summary>
    public required Offset LogStartOffset { get; init; }

    /// <summary>The exclusive end of the committed prefix; never moves back.</summary>
    public required Offset HighWatermark { get; init; }

    /// <summary>
    /// The exclusive end of the offsets visible to read_committed consumers; at most <see cref="HighWatermark"/>.
    /// </summary>
    public required Offset LastStableOffset { get; init; }

    /// <summary>The offset the next record will get.</summary>
    public required Offset LogEndOffset { get; init; }

    /// <summary>
    /// The aborted transactions from <see cref="AbortedHistory.CompleteFrom"/> to <see cref="LastStableOffset"/>. Null
    /// unless a partition created this status.
    /// </summary>
    internal AbortedHistory? Aborted { get; init; }

    /// <summary>
    /// The ranges not served to read_committed, in offset order. Null unless a partition created this status.
    /// </summary>
    internal UndecidedRange[]? Undecided { get; init; }

    /// <inheritdoc cref="RaftReplica.WithheldEnd"/>
    internal Offset WithheldEnd { get; init; }

    /// <summary>Compaction may have removed records below this offset.</summary>
    internal Offset CompactionEnd { get; init; }

    /// <summary>The compaction of a mirror's source may have removed records below this offset.</summary>
    internal Offset MirroredGapsEnd { get; init; }

    /// <summary>
    /// Returns the aborted transactions that overlap a range; <paramref name="end"/> is exclusive. Valid for the
    /// batches of the read_committed read that returned this status.
    /// </summary>
    public AbortedTransactions AbortedBetween(Offset from, Offset end) =>
        Aborted?.Between(from, end) ?? AbortedTransactions.None;
}
