using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Coordinators;

/// <summary>A request whose records are appended as part of a producer's transaction.</summary>
internal interface ITransactionWriter
{
    long ProducerId { get; }

    short ProducerEpoch { get; }

    /// <summary>The partition did not take the records. Called before the shard fails all that waits with an error that clients retry.</summary>
    void Refused(ProduceStatus status);
}
