namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>The level of memory pressure caused by unsent responses.</summary>
internal enum MemoryPressure : byte
{
    None,

    /// <summary>Fetch responses are kept small.</summary>
    High,

    /// <summary>
    /// Fetches get only small batches from the tail cache, and connections that do not read their responses are closed.
    /// </summary>
    Exhausted,
}
