namespace RaftLog.Client;

/// <summary>The ordering guarantee when a consumer processes records concurrently.</summary>
public enum Ordering
{
    /// <summary>
    /// Records with the same key are processed in partition order, and never at the same time, even in different
    /// partitions. Records without a key are unordered.
    /// </summary>
    PerKey,

    /// <summary>Records of the same partition are processed in order.</summary>
    PerPartition,

    /// <summary>Records are processed in any order.</summary>
    None,
}
