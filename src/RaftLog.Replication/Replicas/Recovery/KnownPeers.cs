namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>
/// The other members that a replica's log or the cluster metadata lists. Each value includes the earlier.
/// </summary>
internal enum KnownPeers
{
    /// <summary>The replica is the only member.</summary>
    None,

    /// <summary>There are learners or a witness, but no other voter stores records.</summary>
    WithoutCopies,

    /// <summary>Another voter stores records.</summary>
    Copies,

    /// <summary>The other voters can refill this replica.</summary>
    Sufficient,
}
