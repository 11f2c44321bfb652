using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A partition. Offsets and size are its leader's, else those of the replica that is furthest, else null.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number.</param>
/// <param name="State">How it does.</param>
/// <param name="Leader">Its leader.</param>
/// <param name="Term">The term of its last known leader, which Kafka calls the leader epoch.</param>
/// <param name="StartOffset">The first offset that can be read.</param>
/// <param name="EndOffset">The high watermark: the exclusive end of what is committed.</param>
/// <param name="StableOffset">The exclusive end of what read_committed consumers see.</param>
/// <param name="Bytes">The size of one copy.</param>
/// <param name="Lag">The largest lag that is known of a replica.</param>
/// <param name="IsMoving">True while it moves to other brokers.</param>
/// <param name="Replicas">Its replicas, preferred leader first, then its witness.</param>
internal sealed record PartitionDetail(
    string Topic, int Partition, PartitionCondition State, int? Leader, int? Term, Int64Text? StartOffset, Int64Text? EndOffset, Int64Text? StableOffset, long? Bytes,
    long? Lag, bool IsMoving, IReadOnlyList<ReplicaDetail> Replicas);

/// <summary>How a partition does.</summary>
[JsonConverter(typeof(InWords<PartitionCondition>))]
internal enum PartitionCondition
{
    Healthy,
    UnderReplicated,
    Leaderless,
}

/// <summary>A replica. Its figures are null when its broker did not answer, and for a witness.</summary>
/// <param name="Broker">Where it is.</param>
/// <param name="Role">What it is in its Raft group.</param>
/// <param name="State">How it does.</param>
/// <param name="Term">The term it is in.</param>
/// <param name="EndOffset">The exclusive end of its log, committed or not.</param>
/// <param name="Lag">By how many records that is behind the leader's.</param>
/// <param name="Bytes">Its size.</param>
internal sealed record ReplicaDetail(int Broker, MemberRole Role, ReplicaCondition State, int? Term, Int64Text? EndOffset, long? Lag, long? Bytes);

/// <summary>What a member of a Raft group is.</summary>
[JsonConverter(typeof(InWords<MemberRole>))]
internal enum MemberRole
{
    Leader,
    Follower,
    Learner,
    Witness,
}

/// <summary>How a replica does.</summary>
[JsonConverter(typeof(InWords<ReplicaCondition>))]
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
