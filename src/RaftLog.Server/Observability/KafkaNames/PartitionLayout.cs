namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>A partition as a client would be told of it.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's number.</param>
/// <param name="LeaderId">Who leads it; -1 when nobody does.</param>
/// <param name="PreferredLeaderId">The first of its replicas.</param>
/// <param name="Replicas">How many replicas it has, without a witness.</param>
/// <param name="InSyncReplicas">How many of them keep up.</param>
internal readonly record struct PartitionLayout(string Topic, int Partition, int LeaderId, int PreferredLeaderId, int Replicas, int InSyncReplicas);
