using RaftLog.Client.Transactions;

namespace RaftLog.Client.Producing;

/// <summary>
/// The part for a producer with transactions. Its epochs are the coordinator's to give, so a line cannot go on after a failure: the first one is the end of
/// all records, and of this sender.
/// </summary>
internal sealed partial class BatchSender
{
    private volatile TransactionWork? _transaction;
    private bool _isJoining;

    /// <summary>All records from now on belong to a transaction. Those of the last one are written. Any thread.</summary>
    internal void Enter(TransactionWork transaction) => _transaction = transaction;

    /// <summary>Readies a lane's lines for the transaction; false when they may not send now.</summary>
    private bool TryEnlist(BrokerLane lane, TransactionWork transaction)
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

    /// <summary>One request names all partitions that have records, also those that still linger.</summary>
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
        GiveUp(new Problem(ErrorCode.TransactionAbortable, Detail: "The transaction is aborted, or has to be.", Cause: reason), now);
}
