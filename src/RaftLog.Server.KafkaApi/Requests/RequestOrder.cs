namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>The ordering of a request relative to later requests on the same connection.</summary>
internal enum RequestOrder : byte
{
    /// <summary>
    /// The request takes effect, or is queued at its partition, before its handler returns. Later requests may start
    /// while its response is pending.
    /// </summary>
    Concurrent,

    /// <summary>
    /// The request may take effect after its handler returns, so later requests wait until it completes.
    /// </summary>
    Exclusive,
}
