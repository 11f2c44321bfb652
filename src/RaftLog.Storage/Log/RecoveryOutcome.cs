namespace RaftLog.Storage.Log;

/// <summary>The outcome of log recovery.</summary>
public enum RecoveryOutcome : byte
{
    /// <summary>The log is usable and has no torn tail.</summary>
    Clean,

    /// <summary>
    /// The log ended with an incomplete, unsynced write, as after a power failure or a crash. That tail was truncated.
    /// </summary>
    TornTail,

    /// <summary>Synced data is missing or corrupt. The log serves no reads, and its replica must not vote.</summary>
    Corrupt,
}
