namespace RaftLog.Replication.Mirroring;

/// <summary>The stage of a mirrored partition. It never goes back. The numbers are stored, and never reused.</summary>
public enum MirrorPhase : byte
{
    /// <summary>Nothing was ever copied into the partition.</summary>
    None = 0,

    /// <summary>Only the source's batches are appended.</summary>
    Copying = 1,

    /// <summary>Nothing is appended, because the source's log no longer continues this log.</summary>
    Failed = 2,

    /// <summary>The leader is aborting the source's open transactions.</summary>
    Promoting = 3,

    /// <summary>Clients may produce.</summary>
    Promoted = 4,
}
