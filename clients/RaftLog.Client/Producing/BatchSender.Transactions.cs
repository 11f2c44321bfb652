using RaftLog.Client.Producing.Transactions;

namespace RaftLog.Client.Producing;

/// <summary>
/// Transaction support. Only the coordinator can bump a transactional producer's epoch, so a partition cannot recover
/// from a failed batch. The first failure fails all records and retires this sender.
/// </summary>
internal sealed partial class BatchSender
{
    private volatile TransactionWork? _transaction;
    private bool _isAddingPartitions;

    /// <summary>
    /// Assigns all later records to a transaction. The previous transaction's records must be written already.
    /// Thread-safe.
    /// </summary>
    internal void SetTransaction(TransactionWork transaction) => _transaction = transaction;

    /// <summary>
    /// Enlists a broker's ready partitions in the transaction. Returns false if they cannot send yet.
    /// </summary>
    private bool TryEnlist(BrokerSendQueue brokerQueue, TransactionWork transaction)
    {
        if (transaction.Failure is not null)
            return false;
        var identity = transaction.Identity;
        _producerId = identity.Id;
        foreach (var queue in brokerQueue.Partitions)
        {
            queue.SetProducerEpoch(identity.Id, identity.Epoch);
            if (identity.IsV2 || transaction.AddedPartitions.Contains(queue.Partition))
                continue;
            if (!_isAddingPartitions)
                _ = AddPartitionsAsync(transaction);
            return false;
        }

        return true;
    }

    /// <summary>
    /// Adds all partitions with queued records, including lingering ones, to the transaction in one request.
    /// </summary>
    private async Task AddPartitionsAsync(TransactionWork transaction)
    {
        _isAddingPartitions = true;
        TopicPartition[] partitions =
        [
            .. _queues
                .Where(l => !l.IsEmpty && !transaction.AddedPartitions.Contains(l.Partition))
                .Select(static l => l.Partition),
        ];
        await transaction.AddPartitionsAsync(partitions).ConfigureAwait(false);
        Post(_ =>
        {
            _isAddingPartitions = false;
            transaction.AddedPartitions.UnionWith(partitions);
        });
    }

    private void FailAll(RaftLogException reason, long now) =>
        AbortBatches(
            new Problem(
                ErrorCode.TransactionAbortable,
                Detail: "The transaction was aborted or must be aborted.",
                Cause: reason
            ),
            now
        );
}
