using RaftLog.Protocol;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// Asks the transaction coordinator to verify each partition to which a Produce request writes a transaction's first
/// batch. Verifications that partitions request while the handler is still posting batches share one call and one
/// coordinator record. Every partition that is not busy requests its verification that early.
/// </summary>
/// <param name="transactions">The service that reaches the coordinator.</param>
/// <param name="transactionalId">The request's transactional id.</param>
/// <param name="adds">Whether producing adds partitions to the transaction implicitly (protocol v2).</param>
internal sealed class ProduceVerifier(TransactionService transactions, string transactionalId, bool adds)
    : ITransactionVerifier
{
    private readonly Lock _lock = new();
    private List<TransactionVerification>? _pending;
    private bool _isPosted;

    public bool IsProtocolV2 => adds;

    public void Verify(TransactionVerification verification)
    {
        lock (_lock)
        {
            if (!_isPosted)
            {
                (_pending ??= []).Add(verification);
                return;
            }
        }

        _ = VerifyAsync([verification]);
    }

    /// <summary>
    /// Sends the collected verifications. Called once, after all of the request's batches have been posted.
    /// </summary>
    internal void Posted()
    {
        lock (_lock)
            _isPosted = true;
        if (_pending is null)
            return;
        foreach (
            var ofProducer in _pending.GroupBy(static requested => (requested.ProducerId, requested.ProducerEpoch))
        )
            _ = VerifyAsync([.. ofProducer]);
    }

    private async Task VerifyAsync(List<TransactionVerification> requested)
    {
        var error = await transactions.JoinAsync(
            transactionalId,
            requested[0].ProducerId,
            requested[0].ProducerEpoch,
            requested.ConvertAll(static one => one.Partition),
            adds
        );
        var status = error switch
        {
            ErrorCode.None => ProduceStatus.Ok,
            ErrorCode.TransactionAbortable => ProduceStatus.InvalidTransactionState,
            ErrorCode.InvalidProducerEpoch => ProduceStatus.InvalidProducerEpoch,
            ErrorCode.InvalidProducerIdMapping => ProduceStatus.InvalidProducerIdMapping,
            _ => ProduceStatus.Unverified,
        };
        foreach (var verification in requested)
            verification.Complete(status);
    }
}
