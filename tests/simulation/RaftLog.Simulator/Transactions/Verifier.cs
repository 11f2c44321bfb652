using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Replication.Writing;

namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Calls the coordinator on behalf of a node, like the broker's Produce handler. Protocol v2 adds the partition to the
/// transaction, and v1 verifies that it was added.
/// </summary>
internal sealed class Verifier(
    World world,
    TransactionTransport courier,
    Func<Coordinator?> coordinator,
    Node node,
    string transactionalId,
    bool adds
) : ITransactionVerifier
{
    private const int TimeoutMs = 1500;

    public bool IsProtocolV2 => adds;

    public void Verify(TransactionVerification verification)
    {
        if (node.IsDying)
            return;
        var incarnation = node.Incarnation;
        world.At(node, World.Ms(TimeoutMs), () => verification.Complete(ProduceStatus.Unverified), counts: false);
        var request = new JoinTransaction(
            transactionalId,
            new(verification.ProducerId, verification.ProducerEpoch),
            [verification.Partition],
            adds
        );
        coordinator()
            ?.Ask(request, static () => true, response => courier.To(node, () =>
                    {
                        if (node.Incarnation != incarnation)
                            return;
                        if (verification.IsStale)
                            world.Statistics.Sometimes("verification overtaken by a marker");
                        verification.Complete(
                            response.Error switch
                            {
                                ErrorCode.None => ProduceStatus.Ok,
                                ErrorCode.ConcurrentTransactions => ProduceStatus.Unverified,
                                _ => ProduceStatus.InvalidTransactionState,
                            }
                        );
                    }));
    }
}
