using RaftLog.Client.Transactions;

namespace RaftLog.Client.Producing;

/// <summary>
/// Transaction support. Only the coordinator can bump a transactional producer's epoch, so a partition cannot recover from a failed batch. The first
/// failure fails all records and retires this sender.
/// </summary>
internal sealed partial class BatchSender
{
    private volatile TransactionWork? _transaction;
    private bool _isJoining;

    /// <summary>Assigns all later records to a transaction. The previous transaction's records must be written already. Thread-safe.</summary>
    internal void Enter(TransactionWork transaction) => _transaction = transaction;

    /// <summary>Enlists a broker's ready partitions in the transaction. Returns false if they cannot send yet.</summary>
    private bool TryEnlist(BrokerSendQueue lane, TransactionWork transaction)
    {
        if (transaction.Failure is not null) return false;
        var identity = transaction.Identity;
        _producerId = identity.Id;
        foreach (var line in lane.Lines)
        {
            line.Enter(identity.Id, identity.Epoch);
            if (identity.IsV2 || transaction.Joined.Contains(line.Partition)) continue;
            if (!_isJoining) _ = JoinAsync(transaction);
            return false;
        }

        return true;
    }

    /// <summary>Adds all partitions with queued records, including lingering ones, to the transaction in one request.</summary>
    private async Task JoinAsync(TransactionWork transaction)
    {
        _isJoining = true;
        TopicPartition[] partitions = [.. _lines.Where(l => !l.IsEmpty && !transaction.Joined.Contains(l.Partition)).Select(static l => l.Partition)];
        await transaction.JoinAsync(partitions).ConfigureAwait(false);
        Post(_ =>
        {
            _isJoining = false;
            transaction.Joined.UnionWith(partitions);
        });
    }

    private void FailAll(RaftLogException reason, long now) =>
        GiveUp(new Problem(ErrorCode.TransactionAbortable, Detail: "The transaction was aborted or must be aborted.", Cause: reason), now);
}
