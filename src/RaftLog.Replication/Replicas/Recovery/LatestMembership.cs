namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>Tells whether a log shows its latest membership change.</summary>
internal enum LatestMembership
{
    /// <summary>No skipped range after the last readable change can hold another.</summary>
    Readable,

    /// <summary>A corrupt range may hide it.</summary>
    Corrupt,

    /// <summary>A read error may hide it.</summary>
    Unreadable,
}
