namespace RaftLog.Replication.Replicas.Repair;

/// <summary>The state of the repair of a <see cref="CorruptRange"/>.</summary>
public enum CorruptRangeStatus
{
    /// <summary>The entries are being requested from other replicas, or a replica is known to have them.</summary>
    Repairing,

    /// <summary>No replica has sent the entries, and <see cref="CorruptRange.AwaitedBrokers"/> may have them.</summary>
    AwaitingReplicas,

    /// <summary>No other replica has the entries.</summary>
    Lost,
}
