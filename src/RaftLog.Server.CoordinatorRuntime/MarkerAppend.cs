using RaftLog.Records;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>The marker that ends a transaction in a shard's partition.</summary>
internal sealed class MarkerAppend(CoordinatorShard shard) : PendingAppend(shard)
{
    /// <summary>Counts only the batch header; the single record is negligible.</summary>
    internal override int Bytes => RecordBatchHeader.Bytes;

    /// <summary>A marker is replayed only after it commits, so a rejected marker leaves nothing to undo.</summary>
    internal override bool HasFailed =>
        Outcome.Status
            is not (
                ProduceStatus.Ok
                or ProduceStatus.CoordinatorFenced
                or ProduceStatus.InvalidProducerEpoch
                or ProduceStatus.InvalidTransactionState
            );
}
