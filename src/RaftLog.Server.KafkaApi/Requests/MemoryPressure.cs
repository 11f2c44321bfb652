namespace RaftLog.Server.KafkaApi.Requests;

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
