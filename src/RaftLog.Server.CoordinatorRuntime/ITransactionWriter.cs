using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>A request whose records are appended as part of a producer's transaction.</summary>
internal interface ITransactionWriter
{
    long ProducerId { get; }

    short ProducerEpoch { get; }

    /// <summary>
    /// Called when the partition rejects the records, before the shard fails all pending requests with a retriable
    /// error.
    /// </summary>
    void Rejected(ProduceStatus status);
}
