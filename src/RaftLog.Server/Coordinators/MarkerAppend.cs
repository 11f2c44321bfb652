using RaftLog.Records;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Coordinators;

/// <summary>The marker that ends a transaction in a shard's partition.</summary>
internal sealed class MarkerAppend(CoordinatorShard shard) : PendingAppend(shard)
{
    /// <summary>Its one record is not worth counting.</summary>
    internal override int Bytes => RecordBatchHeader.Bytes;

    /// <summary>A marker is replayed after its commit, so one that the partition has turned down leaves nothing to undo.</summary>
    internal override bool HasFailed => Outcome.Status
        is not (ProduceStatus.Ok or ProduceStatus.CoordinatorFenced or ProduceStatus.InvalidProducerEpoch or ProduceStatus.InvalidTransactionState);
}
