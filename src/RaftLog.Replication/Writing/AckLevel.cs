namespace RaftLog.Replication.Writing;

/// <summary>The point at which a produce is acknowledged (Kafka's <c>acks</c>).</summary>
public enum AckLevel : byte
{
    /// <summary>The produce is never acknowledged (acks=0). The batch is still appended normally.</summary>
    None,

    /// <summary>After the leader's append (acks=1), with no durability guarantee.</summary>
    Leader,

    /// <summary>
    /// When max(majority, <c>Partition.InSyncReplicasMin</c>) replicas have the batch at the topic's durability
    /// level (acks=all).
    /// </summary>
    Quorum,
}
