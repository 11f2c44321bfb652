namespace RaftLog.Client.Producing;

internal enum BatchQueueState
{
    /// <summary>No batch can be sent yet.</summary>
    Waiting,

    Ready,

    NeedsProducerId,
}
