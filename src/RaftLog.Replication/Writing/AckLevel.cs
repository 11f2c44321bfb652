namespace RaftLog.Replication.Writing;

/// <summary>The point at which a produce is acknowledged (Kafka's <c>acks</c>).</summary>
public enum AckLevel : byte
{
    /// <summary>The produce is never acknowledged (acks=0). The batch is still appended normally.</summary>
    None,

    /// <summary>
    /// When the leader has the batch at the topic's durability level, or the batch is committed (acks=1). A single
    /// replica waits for the commit, so that the batch is also readable.
    /// </summary>
    Leader,

    /// <summary>
    /// When max(majority, <c>Partition.InSyncReplicasMin</c>) replicas have the batch at the topic's durability
    /// level (acks=all).
    /// </summary>
    Quorum,
}
