using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Says whether a batch of an idempotent producer is the next one: by what the log holds of the producer, and by what this replica has refused and
/// may get again. For the pump only.
/// </summary>
internal sealed class IdempotenceCheck(RaftReplica replica, ProducerTable producers, ReplicationServices services)
{
    private static readonly Term FirstTerm = new(1);

    private RefusedBatches? _refused;
    private long _leadsSince;

    /// <summary>False while no other replica can have led since this one was opened. A reassignment may leave a lone voter that has just taken over.</summary>
    private bool _hasHadOthers = !replica.Node.IsLoneVoter();

    /// <summary>Fetched at the first produce: until this replica could be found, others refused in its name.</summary>
    private RefusedBatches RefusedHere => _refused ??= services.Unopened.Take(replica.Id);

    /// <summary>Judges a batch that is about to be appended.</summary>
    /// <param name="batch">Its producer has an id.</param>
    /// <param name="nowMs">The leader's wall clock.</param>
    /// <param name="original">For <see cref="ProducerCheck.Duplicate"/>: what was appended.</param>
    /// <param name="shared">For <see cref="ProducerCheck.BehindRefused"/>: what the batch before it was answered.</param>
    internal ProducerCheck Check(in ProducedBatch batch, long nowMs, out RememberedBatch original, out ProduceStatus shared)
    {
        (original, shared) = (default, ProduceStatus.Ok);
        if (batch.Marker is { } marker)
        {
            // Whatever has ended its transaction is committed once all that is appended now is.
            original = new RememberedBatch(-1, -1, RememberedProducer.NoOffset, replica.Node.LastIndex, replica.Node.Term, -1);
            return marker.Check(producers.Find(batch.ProducerId));
        }

        if (batch.IsTransactional && batch.BaseSequence < 0) return producers.CheckTransaction(batch, nowMs);
        var isRepeated = !RefusedHere.IsEmpty && RefusedHere.Has(batch);
        if (!RefusedHere.IsEmpty && RefusedHere.RefusalOf(batch, producers.LastSequenceOf(batch.ProducerId, batch.ProducerEpoch, nowMs)) is { } refusal)
        {
            shared = refusal;
            return ProducerCheck.BehindRefused;
        }

        var check = producers.Check(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, batch.RecordSpan, nowMs, out original);
        if (check == ProducerCheck.Accept) check = LacksItsBeginning(batch, nowMs) ? ProducerCheck.OutOfOrder : producers.CheckTransaction(batch, nowMs);
        return (check is ProducerCheck.Accept or ProducerCheck.OutOfOrder) && IsAheadOfItsPredecessor(batch, isRepeated, nowMs)
            ? ProducerCheck.AheadOfOthers
            : check;
    }

    /// <summary>Notes an answer that the client retries.</summary>
    internal void Refused(in ProducedBatch batch, ProduceStatus status)
    {
        if (batch.BaseSequence >= 0) RefusedHere.Add(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, status);
    }

    internal void RoleChanged()
    {
        _leadsSince = services.Time.GetTimestamp();
        _hasHadOthers |= !replica.Node.IsLoneVoter();
    }

    /// <summary>The batch before it may have been refused on its way here, for its size, and come again in pieces.</summary>
    private bool LacksItsBeginning(in ProducedBatch batch, long nowMs) =>
        batch is { Verifier.IsProtocolV2: true, BaseSequence: not 0 } && !producers.Knows(batch.ProducerId, nowMs);

    /// <summary>
    /// True for a batch before which something is missing that may still be on its way, because this replica has just begun to lead. A client
    /// that moves to a new leader may send what is new there before it takes up what the old leader refused: librdkafka counts a refused request
    /// as ended before it has queued its records again.
    /// </summary>
    /// <remarks>
    /// Where nothing is known of the producer it may well begin in the middle: it goes on counting when its topic is deleted and made again. The
    /// first leader that a partition ever has takes it at once, since nobody has led before it and refused anything. A later one refuses the first
    /// batch once. When it comes again with nothing before it, nothing is missing: a client repeats in order.
    /// </remarks>
    private bool IsAheadOfItsPredecessor(in ProducedBatch batch, bool isRepeated, long nowMs)
    {
        if (!_hasHadOthers || services.Time.GetElapsedTime(_leadsSince) > RefusedBatches.KeptFor) return false;
        if (producers.LastSequenceOf(batch.ProducerId, batch.ProducerEpoch, nowMs) is { } last)
            return RefusedBatches.IsBehind(batch.BaseSequence, ProducerTable.NextSequence(last));
        if (batch.BaseSequence == 0) return false;
        return producers.Knows(batch.ProducerId, nowMs) || (!isRepeated && replica.Node.Term > FirstTerm);
    }
}
