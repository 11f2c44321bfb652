using RaftLog.Records;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Keeps a batch from opening a transaction that its coordinator does not know of: no marker would ever end it (KIP-890, KP-49). The batch waits here
/// while the coordinator is asked, and what its producer sends next waits behind it. Other producers go on. For the pump only.
/// </summary>
internal sealed class VerificationGuard(Partition partition, ProduceQueue queue, ProducerTable producers)
{
    /// <summary>
    /// What may wait in a partition, beside one batch. Requests in flight are no bound: a short timeout has them answered while their batches wait.
    /// </summary>
    internal const int BytesMax = 16 << 20;

    /// <summary>What a small batch counts for, since it may have a question of its own under way.</summary>
    internal const int BatchBytesMin = 4 << 10;

    private readonly Dictionary<long, TransactionVerification> _asked = [];
    private long _bytes;

    internal bool IsEmpty => _asked.Count == 0;

    /// <summary>True when a batch that was about to be appended waits here now, or was refused for want of room.</summary>
    internal bool TryHold(PendingProduce produce, ITransactionVerifier verifier, long nowMs)
    {
        var batch = produce.Batch;
        var isAsked = _asked.TryGetValue(batch.ProducerId, out var verification);
        if (!isAsked && (produce.VerifiedIn == partition.Replica.Node.Term || !MayOpenTransaction(batch, nowMs))) return false;
        if (_bytes >= BytesMax)
        {
            queue.Refuse(produce, ProduceStatus.Unverified);
            return true;
        }

        if (verification is null)
        {
            verification = new TransactionVerification(partition, queue, verifier, batch.ProducerId, batch.ProducerEpoch);
            _asked.Add(batch.ProducerId, verification);
            partition.Replica.Defer(verification);
        }

        produce.VerifiedIn = null;
        verification.Waiting.Add(produce);
        _bytes += BytesOf(produce);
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
    internal bool TryEnd(TransactionVerification verification)
    {
        if (_asked.GetValueOrDefault(verification.ProducerId) != verification) return false;
        foreach (var produce in verification.Waiting) _bytes -= BytesOf(produce);
        return _asked.Remove(verification.ProducerId);
    }

    /// <summary>Gives up all questions, and hands their batches over.</summary>
    internal List<PendingProduce> TakeAll()
    {
        List<PendingProduce> waiting = [.. _asked.Values.SelectMany(static verification => verification.Waiting)];
        _asked.Clear();
        _bytes = 0;
        return waiting;
    }

    private static int BytesOf(PendingProduce produce) => Math.Max(produce.Batch.Payload.Length, BatchBytesMin);

    private bool MayOpenTransaction(in ProducedBatch batch, long nowMs) =>
        batch.IsTransactional
        && !producers.IsInTransaction(batch.ProducerId, batch.ProducerEpoch)
        && producers.Check(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, batch.RecordSpan, nowMs, out _)
            is not (ProducerCheck.Duplicate or ProducerCheck.Fenced);
}
