namespace RaftLog.Replication.Writing;

/// <summary>Determines how a partition matches a marker to its transaction.</summary>
public enum MarkerKind : byte
{
    /// <summary>
    /// Protocol v1: transactions share an epoch, so the marker's timestamp identifies the transaction. The timestamp is
    /// the same in every retry, and strictly increases between transactions within a coordinator epoch.
    /// </summary>
    KeepsEpoch,

    /// <summary>
    /// Protocol v2, or a fencing abort: the marker's epoch is higher than the epoch of the transaction's records.
    /// </summary>
    RaisesEpoch,

    /// <summary>An operator ends whichever transaction is open (KIP-664).</summary>
    Forced,
}
