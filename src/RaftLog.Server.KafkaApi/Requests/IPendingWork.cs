namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>A request that waits for something, such as a long poll.</summary>
internal interface IPendingWork
{
    /// <summary>
    /// The response is no longer needed: release all resources. Called on any thread; must not block.
    /// </summary>
    void Abandon();

    /// <summary>
    /// The connection is draining: respond now with the available data. Called on any thread; must not block.
    /// </summary>
    void CompleteEarly();
}
