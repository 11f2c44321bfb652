using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>
/// A partition. Offsets and size come from the leader, or else the most up-to-date replica. They are null if no replica
/// reported them.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="State">The partition's health.</param>
/// <param name="Leader">The broker id of the leader.</param>
/// <param name="Term">The term of its last known leader, which Kafka calls the leader epoch.</param>
/// <param name="StartOffset">The first offset that can be read.</param>
/// <param name="EndOffset">The high watermark: the exclusive end of the committed records.</param>
/// <param name="StableOffset">The last stable offset: the exclusive end for read_committed consumers.</param>
/// <param name="Bytes">The size of one replica.</param>
/// <param name="Lag">The largest known replica lag.</param>
/// <param name="IsMoving">True during a reassignment.</param>
/// <param name="Replicas">The replicas, with the preferred leader first and any witness last.</param>
/// <param name="IsStale">True if there is no controller, and no leader has confirmed the state.</param>
/// <param name="Tiering">The state in the object store; null if the partition does not use one.</param>
internal sealed record PartitionDetail(
    string Topic,
    int Partition,
    PartitionCondition State,
    int? Leader,
    int? Term,
    Int64Text? StartOffset,
    Int64Text? EndOffset,
    Int64Text? StableOffset,
    long? Bytes,
    long? Lag,
    bool IsMoving,
    IReadOnlyList<ReplicaDetail> Replicas,
    bool IsStale = false,
    TieringDetail? Tiering = null
);

/// <summary>The health of a partition.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<PartitionCondition>))]
internal enum PartitionCondition
{
    Healthy,
    UnderReplicated,
    Leaderless,
}

/// <summary>
/// A replica. Its term, offset, lag and size are null for a witness, or if its broker did not respond.
/// </summary>
/// <param name="Broker">The broker that hosts the replica.</param>
/// <param name="Role">The replica's Raft role.</param>
/// <param name="State">The replica's health.</param>
/// <param name="Term">The replica's current term.</param>
/// <param name="EndOffset">The log end offset (exclusive), including uncommitted records.</param>
/// <param name="Lag">The number of records by which the replica trails the leader.</param>
/// <param name="Bytes">The replica's size.</param>
internal sealed record ReplicaDetail(
    int Broker,
    MemberRole Role,
    ReplicaCondition State,
    int? Term,
    Int64Text? EndOffset,
    long? Lag,
    long? Bytes
);

/// <summary>The role of a Raft group member.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<MemberRole>))]
internal enum MemberRole
{
    Leader,
    Follower,
    Learner,
    Witness,
}

/// <summary>The health of a replica.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<ReplicaCondition>))]
internal enum ReplicaCondition
{
    InSync,
    Behind,
    Offline,
    Refilling,
    DiskFull,
    Failed,
    Damaged,
}
