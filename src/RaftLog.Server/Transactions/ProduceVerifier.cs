using RaftLog.Protocol;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Transactions;

/// <summary>
/// Asks the coordinator for those partitions of a Produce request that get the first batch of a transaction. Partitions that ask while the request is
/// still being posted, as all do that are not busy, share one call and one record of the coordinator.
/// </summary>
/// <param name="transactions">The way to the coordinator.</param>
/// <param name="transactionalId">The request's.</param>
/// <param name="adds">Whether partitions join by being written to (protocol v2).</param>
internal sealed class ProduceVerifier(TransactionService transactions, string transactionalId, bool adds) : ITransactionVerifier
{
    private readonly Lock _lock = new();
    private List<TransactionVerification>? _gathered;
    private bool _isPosted;

    /// <inheritdoc/>
    public bool IsProtocolV2 => adds;

    /// <inheritdoc/>
    public void Verify(TransactionVerification verification)
    {
        lock (_lock)
        {
            if (!_isPosted)
            {
                (_gathered ??= []).Add(verification);
                return;
            }
        }

        _ = AskAsync([verification]);
    }

    /// <summary>Every batch of the request is with its partition. Called once.</summary>
    internal void Posted()
    {
        lock (_lock) _isPosted = true;
        if (_gathered is null) return;
        foreach (var ofProducer in _gathered.GroupBy(static asked => (asked.ProducerId, asked.ProducerEpoch))) _ = AskAsync([.. ofProducer]);
    }

    private async Task AskAsync(List<TransactionVerification> asked)
    {
        var error = await transactions.JoinAsync(transactionalId, asked[0].ProducerId, asked[0].ProducerEpoch, asked.ConvertAll(static one => one.Partition), adds);
        var status = error switch
        {
            ErrorCode.None => ProduceStatus.Ok,
            ErrorCode.TransactionAbortable => ProduceStatus.InvalidTransactionState,
            ErrorCode.InvalidProducerEpoch => ProduceStatus.InvalidProducerEpoch,
            ErrorCode.InvalidProducerIdMapping => ProduceStatus.InvalidProducerIdMapping,
            _ => ProduceStatus.Unverified,
        };
        foreach (var verification in asked) verification.Complete(status);
    }
}
