using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Writing;

/// <summary>
/// Checks that an idempotent producer's batch is next in sequence, using the producer state and the rejected batches
/// that the client may retry. Used only on the pump.
/// </summary>
internal sealed class IdempotenceCheck(
    RaftGroupId id,
    RaftNode node,
    ProducerTable producers,
    TimeProvider time,
    UnopenedPartitionRejections unopened
)
{
    private static readonly Term FirstTerm = new(1);

    private RejectedBatches? _rejected;
    private long _leaderSince;

    /// <summary>False if this replica has been the only voter since it was opened.</summary>
    private bool _hasHadOtherMembers = !node.IsLoneVoter();

    /// <summary>
    /// The recently rejected batches. They are loaded at the first produce, to include the batches that the broker
    /// rejected before this replica was open.
    /// </summary>
    private RejectedBatches Rejections => _rejected ??= unopened.Take(id);

    /// <summary>Checks a batch that is about to be appended.</summary>
    /// <param name="batch">A batch with a producer id.</param>
    /// <param name="nowMs">The leader's wall clock.</param>
    /// <param name="original">For <see cref="ProducerCheck.Duplicate"/>: the original batch.</param>
    /// <param name="inheritedStatus">
    /// For <see cref="ProducerCheck.FollowsRejectedBatch"/>: the error returned for the preceding batch.
    /// </param>
    internal ProducerCheck Check(
        in ProducedBatch batch,
        long nowMs,
        out BatchMetadata original,
        out ProduceStatus inheritedStatus
    )
    {
        (original, inheritedStatus) = (default, ProduceStatus.Ok);
        if (batch.Marker is { } marker)
        {
            // The response to a duplicate marker waits until the current log end is committed. The entry that ended the
            // transaction is then committed too.
            original = new BatchMetadata(-1, -1, ProducerStateEntry.NoOffset, node.LastIndex, node.Term, -1);
            return marker.Check(producers.Find(batch.ProducerId));
        }

        if (batch.IsTransactional && batch.BaseSequence < 0)
            return CheckTransaction(batch, nowMs);
        var isRepeated = !Rejections.IsEmpty && Rejections.Has(batch);
        if (
            !Rejections.IsEmpty
            && Rejections.RejectionOf(batch, producers.LastSequenceOf(batch.ProducerId, batch.ProducerEpoch, nowMs))
                is { } rejection
        )
        {
            inheritedStatus = rejection;
            return ProducerCheck.FollowsRejectedBatch;
        }

        var check = producers.Check(
            batch.ProducerId,
            batch.ProducerEpoch,
            batch.BaseSequence,
            batch.RecordSpan,
            nowMs,
            out original
        );
        if (check == ProducerCheck.Accept)
            check = IsFirstBatchMissing(batch, nowMs) ? ProducerCheck.OutOfOrder : CheckTransaction(batch, nowMs);
        return
            (check is ProducerCheck.Accept or ProducerCheck.OutOfOrder)
            && IsAheadOfItsPredecessor(batch, isRepeated, nowMs)
            ? ProducerCheck.AheadOfPredecessor
            : check;
    }

    /// <summary>
    /// Returns the time for a LogAppendTime batch. It stays monotonic if the clock stepped back slightly or lags the
    /// previous leader's. A previous append time far in the future came from a wrong clock, and must not propagate.
    /// </summary>
    internal long AppendTimeAt(long nowMs) =>
        producers.LastAppendTimeMs is var lastMs && lastMs > nowMs && lastMs - nowMs <= ClockGuard.SkewMsMax
            ? lastMs
            : nowMs;

    /// <summary>Records a rejection that the client will retry.</summary>
    internal void RecordRejection(in ProducedBatch batch, ProduceStatus status)
    {
        if (batch.BaseSequence >= 0)
            Rejections.Add(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, status);
    }

    internal void RoleChanged()
    {
        _leaderSince = time.GetTimestamp();
        _hasHadOtherMembers |= !node.IsLoneVoter();
    }

    private ProducerCheck CheckTransaction(in ProducedBatch batch, long nowMs) =>
        producers.CheckTransaction(batch.ProducerId, batch.ProducerEpoch, batch.IsTransactional, nowMs);

    /// <summary>
    /// True if the first batch of a protocol v2 transaction has not arrived. That batch may have been rejected as too
    /// large before reaching the partition, in which case the client splits and resends it.
    /// </summary>
    private bool IsFirstBatchMissing(in ProducedBatch batch, long nowMs) =>
        batch is { Verifier.IsProtocolV2: true, BaseSequence: not 0 } && !producers.IsKnown(batch.ProducerId, nowMs);

    /// <summary>
    /// True if a sequence gap may still be filled, because this replica has only just become leader. A client may send
    /// new batches to a new leader before it retries the batches that the old leader rejected: librdkafka counts a
    /// rejected request as finished before it requeues the records.
    /// </summary>
    /// <remarks>
    /// An unknown producer may validly start at a nonzero sequence, because it keeps counting when its topic is deleted
    /// and recreated. A partition's first leader accepts such a batch immediately, since no earlier leader can have
    /// rejected an earlier batch. A later leader rejects the batch once. Clients retry in order, so if the same batch
    /// arrives first again, nothing is missing.
    /// </remarks>
    private bool IsAheadOfItsPredecessor(in ProducedBatch batch, bool isRepeated, long nowMs)
    {
        // Only the first leader of a partition that has always had one replica knows every rejection. An unclean
        // election reopens a replica as the only voter, while its clients stay connected.
        var isFirstLeader = node.Term == FirstTerm;
        if ((isFirstLeader && !_hasHadOtherMembers) || time.GetElapsedTime(_leaderSince) > RejectedBatches.Expiration)
            return false;
        if (producers.LastSequenceOf(batch.ProducerId, batch.ProducerEpoch, nowMs) is { } last)
            return RejectedBatches.IsAfter(batch.BaseSequence, ProducerTable.NextSequence(last));
        if (batch.BaseSequence == 0)
            return false;
        return producers.IsKnown(batch.ProducerId, nowMs) || (!isRepeated && !isFirstLeader);
    }
}
