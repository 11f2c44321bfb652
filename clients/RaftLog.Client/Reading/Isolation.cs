namespace RaftLog.Client;

/// <summary>
/// The isolation level (<c>isolation.level</c>) for transactional records. It has no effect on topics without
/// transactions.
/// </summary>
public enum Isolation
{
    /// <summary>
    /// Skips aborted records and stops at the last stable offset. An open transaction therefore also delays all later
    /// records of its partition.
    /// </summary>
    ReadCommitted,

    /// <summary>Reads all records up to the high watermark, including those of open and aborted transactions.</summary>
    ReadUncommitted,
}
