namespace RaftLog.Client.Producing;

/// <summary>The send readiness of a partition queue.</summary>
internal enum BatchQueueState
{
    /// <summary>No batch can be sent yet.</summary>
    Waiting,

    /// <summary>A batch is ready to send.</summary>
    Ready,

    /// <summary>A new producer id is required before the next batch can be sent.</summary>
    NeedsProducerId,
}
