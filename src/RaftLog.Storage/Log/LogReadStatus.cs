namespace RaftLog.Storage.Log;

/// <summary>The result of a log read.</summary>
public enum LogReadStatus : byte
{
    /// <summary>At least one batch or entry was added to the lease.</summary>
    Hit,

    /// <summary>The range is empty, or nothing fits within the byte limit.</summary>
    Empty,

    /// <summary>The range starts before the tail cache, so a blocking disk read is needed.</summary>
    NotInMemory,

    /// <summary>The range starts before the log start.</summary>
    BelowStart,
}
