using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Writing;

/// <summary>Responds to produced batches after the pump round. Used only on the pump.</summary>
internal sealed class ProduceResponder(
    RaftNode node,
    PartitionLog log,
    IPartitionState state,
    ReplicaPump pump,
    ConfirmedReads reads,
    IdempotenceCheck idempotence
)
{
    internal void Respond(PendingProduce produce, ProduceStatus status)
    {
        produce.SetOutcome(
            new ProduceOutcome(
                status,
                produce.BaseOffset,
                produce.LogAppendTimeMs,
                state.FirstReadable(log.FirstOffset),
                node.LeaderId,
                node.Term,
                produce.IsDuplicate
            )
            {
                Times = produce.Times,
            }
        );
        pump.Defer(produce);
    }

    /// <summary>
    /// Fails a batch with a retriable error. The producer's later batches are rejected until the retry arrives.
    /// </summary>
    internal void Reject(PendingProduce produce, ProduceStatus status)
    {
        idempotence.RecordRejection(produce.Batch, status);
        Respond(produce, status);
    }

    /// <summary>
    /// Returns a non-retriable error only after confirming leadership, like a linearizable read. A stale leader lacks
    /// newer records, so it could otherwise permanently reject a batch that the new leader would accept.
    /// </summary>
    internal void RespondWhenConfirmed(PendingProduce produce, ProduceStatus rejection)
    {
        if (reads.HasLease)
            Respond(produce, rejection);
        else
            reads.Confirm(confirmed =>
            {
                if (confirmed is null)
                    Reject(produce, ProduceStatus.NotLeader);
                else
                    Respond(produce, rejection);
            });
    }
}
