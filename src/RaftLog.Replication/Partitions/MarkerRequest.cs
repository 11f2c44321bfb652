using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Partitions;

/// <summary>A marker on its way into a partition. Coordinators repeat markers, and a copy may arrive at any later time (KP-50).</summary>
internal sealed record MarkerRequest(TransactionMarker Marker, MarkerKind Kind)
{
    /// <summary>The coordinator epoch with which an operator's marker is written: it is no decision that later ones are compared with.</summary>
    internal const int NoCoordinator = -1;

    internal ProducedBatch ToBatch(PayloadPool payloads, Term? onlyInTerm) => new()
    {
        Payload = payloads.Copy(ControlBatch.Build(Kind == MarkerKind.Forced ? Marker with { CoordinatorEpoch = NoCoordinator } : Marker)),
        RecordSpan = 1,
        ProducerId = Marker.ProducerId,
        ProducerEpoch = Marker.ProducerEpoch,
        BaseSequence = -1,
        IsTransactional = true,
        OnlyInTerm = onlyInTerm,
        Marker = this,
    };

    /// <summary>
    /// Judges it by what the log holds of its producer. A coordinator's marker is appended also where no transaction is open: it fences a first batch
    /// that is still on its way.
    /// </summary>
    internal ProducerCheck Check(RememberedProducer? producer)
    {
        if (Marker.CoordinatorEpoch >= 0 && Marker.CoordinatorEpoch < producer?.LastMarker?.CoordinatorEpoch) return ProducerCheck.CoordinatorFenced;
        if (Kind != MarkerKind.Forced) return producer is not null && HasEnded(producer) ? ProducerCheck.Duplicate : ProducerCheck.Accept;
        if (producer is not { IsInTransaction: true }) return ProducerCheck.WrongTransaction;
        return Marker.ProducerEpoch == producer.Epoch ? ProducerCheck.Accept : ProducerCheck.Fenced;
    }

    /// <summary>True when the transaction that it is meant for is over here. A producer's epoch never rises while it has one open.</summary>
    private bool HasEnded(RememberedProducer producer)
    {
        if (Marker.ProducerEpoch != producer.Epoch) return Marker.ProducerEpoch < producer.Epoch;
        if (Kind == MarkerKind.RaisesEpoch) return true;

        // A new coordinator has a clock of its own. What it repeats ends nothing: it lets no transaction begin before that is appended.
        return producer.LastMarker is { } last
            && (last.ProducerEpoch, last.CoordinatorEpoch) == (Marker.ProducerEpoch, Marker.CoordinatorEpoch)
            && Marker.TimestampMs <= last.TimestampMs;
    }
}
