using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Producers;

namespace RaftLog.Replication.Writing;

/// <summary>
/// A request to append a transaction marker. Coordinators retry markers, so a duplicate may arrive at any later time
/// (KP-50).
/// </summary>
internal sealed record MarkerRequest(TransactionMarker Marker, MarkerKind Kind)
{
    internal ProducedBatch ToBatch(PayloadPool payloads, Term? onlyInTerm) =>
        new()
        {
            Payload = payloads.Copy(
                ControlBatch.Build(
                    Kind == MarkerKind.Forced ? Marker with { CoordinatorEpoch = MarkerMetadata.NoCoordinator } : Marker
                )
            ),
            RecordSpan = 1,
            ProducerId = Marker.ProducerId,
            ProducerEpoch = Marker.ProducerEpoch,
            BaseSequence = -1,
            IsTransactional = true,
            OnlyInTerm = onlyInTerm,
            Marker = this,
        };

    /// <summary>
    /// Checks the marker against the producer state. A coordinator's marker is appended even if no transaction is open,
    /// to fence a delayed first batch.
    /// </summary>
    internal ProducerCheck Check(ProducerStateEntry? producer)
    {
        if (Marker.CoordinatorEpoch >= 0 && Marker.CoordinatorEpoch < producer?.LastMarker?.CoordinatorEpoch)
            return ProducerCheck.CoordinatorFenced;
        if (Kind != MarkerKind.Forced)
            return producer is not null && HasEnded(producer) ? ProducerCheck.Duplicate : ProducerCheck.Accept;
        if (producer is not { IsInTransaction: true })
            return ProducerCheck.WrongTransaction;
        return Marker.ProducerEpoch == producer.Epoch ? ProducerCheck.Accept : ProducerCheck.Fenced;
    }

    /// <summary>
    /// True if the marker's transaction has already ended in this partition. A producer's epoch never rises during an
    /// open transaction.
    /// </summary>
    private bool HasEnded(ProducerStateEntry producer)
    {
        if (Marker.ProducerEpoch != producer.Epoch)
            return Marker.ProducerEpoch < producer.Epoch;
        if (Kind == MarkerKind.RaisesEpoch)
            return true;

        // A new coordinator's duplicate is appended, to fence the old coordinator. But after an unclean election
        // of the coordinator, the duplicate could end a later transaction that the coordinator has lost.
        return producer.LastMarker is { } last
            && last.ProducerEpoch == Marker.ProducerEpoch
            && (
                last.CoordinatorEpoch == Marker.CoordinatorEpoch
                || (
                    last.CoordinatorEpoch >= 0
                    && new Term(Marker.CoordinatorEpoch).IsInOtherHistoryThan(new(last.CoordinatorEpoch))
                )
            )
            && Marker.TimestampMs <= last.TimestampMs;
    }
}
