namespace RaftLog.Replication.Partitions;

/// <summary>How a partition tells which transaction a marker is meant for.</summary>
public enum MarkerKind : byte
{
    /// <summary>
    /// Protocol v1: transactions share an epoch, so the marker's timestamp names the decision. It is the same in every retry, and rises strictly from
    /// one transaction to the next while the coordinator's epoch stays.
    /// </summary>
    KeepsEpoch,

    /// <summary>Protocol v2, or an abort that fences: the marker's epoch is above that of the transaction's records.</summary>
    RaisesEpoch,

    /// <summary>An operator ends whichever transaction is open (KIP-664).</summary>
    Forced,
}
