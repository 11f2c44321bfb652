namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>A partition as reported to clients in Metadata.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's number.</param>
/// <param name="LeaderId">The leader's node id, or -1 if there is no leader.</param>
/// <param name="PreferredLeaderId">The node id of the first replica.</param>
/// <param name="Replicas">The number of replicas, excluding any witness.</param>
/// <param name="InSyncReplicas">The ISR size.</param>
internal readonly record struct PartitionLayout(
    string Topic,
    int Partition,
    int LeaderId,
    int PreferredLeaderId,
    int Replicas,
    int InSyncReplicas
);
