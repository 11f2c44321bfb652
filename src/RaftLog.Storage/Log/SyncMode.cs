namespace RaftLog.Storage.Log;

/// <summary>The condition under which an entry may be acknowledged.</summary>
public enum SyncMode : byte
{
    /// <summary>After fdatasync. The entry survives a power failure.</summary>
    Durable,

    /// <summary>
    /// After the write to the page cache. The entry survives a process crash. Size and time thresholds trigger
    /// background fsyncs.
    /// </summary>
    Memory,
}
