namespace RaftLog.Client.Producing;

/// <summary>The send readiness of a partition queue.</summary>
internal enum BatchQueueState
{
    /// <summary>No batch can be sent yet.</summary>
    Waits,

    /// <summary>A batch is ready to send.</summary>
    IsReady,

    /// <summary>A new producer id is required before the next batch can be sent.</summary>
    NeedsProducer,
}
