using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Producers;

namespace RaftLog.Replication.Writing;

/// <summary>
/// Prevents hanging transactions: a batch must not open a transaction unknown to the coordinator, because no marker
/// would end it (KIP-890, KP-49). The batch and its producer's later batches are held until the coordinator responds.
/// Other producers are unaffected. Used only on the pump.
/// </summary>
internal sealed class VerificationGuard(TopicPartition name, ProducerTable producers)
{
    /// <summary>
    /// The limit on held bytes per partition; one batch may exceed it. The in-flight request limit is not enough,
    /// because requests can time out while their batches are still held.
    /// </summary>
    internal const int BytesMax = 16 << 20;

    /// <summary>The minimum size charged per batch, since each batch may have its own verification request.</summary>
    internal const int BatchBytesMin = 4 << 10;

    private readonly Dictionary<long, TransactionVerification> _pending = [];
    private long _bytes;

    internal bool IsEmpty => _pending.Count == 0;

    internal bool IsFull => _bytes >= BytesMax;

    /// <summary>True if the batch needs a verification in this term, or follows a batch that waits for one.</summary>
    internal bool MustHold(PendingProduce produce, Term term, long nowMs) =>
        _pending.ContainsKey(produce.Batch.ProducerId)
        || (produce.VerifiedIn != term && MayOpenTransaction(produce.Batch, nowMs));

    /// <summary>Holds a batch. Returns the verification to start; null if the producer already has one.</summary>
    internal TransactionVerification? Hold(
        PendingProduce produce,
        Term term,
        Action<TransactionVerification, ProduceStatus> completed
    )
    {
        var (id, epoch) = (produce.Batch.ProducerId, produce.Batch.ProducerEpoch);
        var started = _pending.ContainsKey(id) ? null : _pending[id] = new(name, id, epoch, term, completed);
        produce.VerifiedIn = null;
        _pending[id].Waiting.Add(produce);
        _bytes += BytesOf(produce);
        return started;
    }

    /// <summary>
    /// Invalidates the producer's pending verification when a marker is appended. The exception is a marker that bumps
    /// the producer epoch to no more than the waiting batch's epoch. Such a marker ends the previous transaction, which
    /// is normal in protocol v2 and needs no second verification.
    /// </summary>
    internal void MarkerAppended(in TransactionMarker marker, MarkerKind kind)
    {
        if (!_pending.TryGetValue(marker.ProducerId, out var verification))
            return;
        verification.IsStale |= kind != MarkerKind.RaisesEpoch || marker.ProducerEpoch > verification.ProducerEpoch;
    }

    /// <summary>
    /// Ends a verification and passes its batches to the caller. Returns false if it was already completed or canceled.
    /// </summary>
    internal bool TryEnd(TransactionVerification verification)
    {
        if (_pending.GetValueOrDefault(verification.ProducerId) != verification)
            return false;
        foreach (var produce in verification.Waiting)
            _bytes -= BytesOf(produce);
        return _pending.Remove(verification.ProducerId);
    }

    /// <summary>Cancels all verifications and returns their batches.</summary>
    internal List<PendingProduce> TakeAll()
    {
        List<PendingProduce> waiting = [.. _pending.Values.SelectMany(static verification => verification.Waiting)];
        _pending.Clear();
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
