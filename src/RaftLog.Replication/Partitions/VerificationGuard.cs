using RaftLog.Records;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Keeps a batch from opening a transaction that its coordinator does not know of: no marker would ever end it (KIP-890, KP-49). The batch waits here
/// while the coordinator is asked, and what its producer sends next waits behind it. Other producers go on. For the pump only.
/// </summary>
internal sealed class VerificationGuard(Partition partition, ProduceQueue queue, ProducerTable producers)
{
    private readonly Dictionary<long, TransactionVerification> _asked = [];

    internal bool IsEmpty => _asked.Count == 0;

    /// <summary>True when a batch that was about to be appended waits here now.</summary>
    internal bool TryHold(PendingProduce produce, ITransactionVerifier verifier, long nowMs)
    {
        var batch = produce.Batch;
        if (!_asked.TryGetValue(batch.ProducerId, out var verification))
        {
            if (produce.VerifiedIn == partition.Replica.Node.Term || !MayOpenTransaction(batch, nowMs)) return false;
            verification = new TransactionVerification(partition, queue, verifier, batch.ProducerId, batch.ProducerEpoch);
            _asked.Add(batch.ProducerId, verification);
            partition.Replica.Defer(verification);
        }

        produce.VerifiedIn = null;
        verification.Waiting.Add(produce);
        return true;
    }

    /// <summary>
    /// A marker that raises the epoch to that of the waiting batch ends the transaction before it. With protocol v2 that is the usual order of things,
    /// and costs no second question.
    /// </summary>
    internal void MarkerAppended(in TransactionMarker marker, MarkerKind kind)
    {
        if (!_asked.TryGetValue(marker.ProducerId, out var verification)) return;
        verification.IsOvertaken |= kind != MarkerKind.RaisesEpoch || marker.ProducerEpoch > verification.ProducerEpoch;
    }

    /// <summary>Hands its batches over to the caller; false when it was answered or given up before.</summary>
    internal bool TryEnd(TransactionVerification verification) =>
        _asked.GetValueOrDefault(verification.ProducerId) == verification && _asked.Remove(verification.ProducerId);

    /// <summary>Gives up all questions, and hands their batches over.</summary>
    internal List<PendingProduce> TakeAll()
    {
        List<PendingProduce> waiting = [.. _asked.Values.SelectMany(static verification => verification.Waiting)];
        _asked.Clear();
        return waiting;
    }

    private bool MayOpenTransaction(in ProducedBatch batch, long nowMs) =>
        batch.IsTransactional
        && !producers.IsInTransaction(batch.ProducerId, batch.ProducerEpoch)
        && producers.Check(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, batch.RecordSpan, nowMs, out _)
            is not (ProducerCheck.Duplicate or ProducerCheck.Fenced);
}
