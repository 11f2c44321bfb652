namespace RaftLog.Client.Consuming;

/// <summary>
/// Ensures that each batch of a <c>PartitionFetchState</c> belongs to exactly one committed transaction. A transaction
/// claims a batch by adding the batch's offset. It can claim only the batch that starts where the last claim ends.
/// Delivered but unclaimed records are redelivered. Thread-safe.
/// </summary>
internal sealed class BatchClaims(PartitionFetchState fetchState, long start)
{
    private const string RedeliveryRemedy =
        "Dispose the transaction and keep consuming: the records will be redelivered to this consumer or another.";

    internal static readonly Problem PartitionLost = new(
        ErrorCode.UnknownMemberId,
        Detail: "The consumer no longer owns the partition.",
        Remedy: RedeliveryRemedy
    );

    private static readonly Problem OutOfOrder = new(
        ErrorCode.TransactionAbortable,
        Detail: "Records before the batch are not committed, or a seek changed the consumer's position.",
        Remedy: RedeliveryRemedy
    );

    private readonly Lock _gate = new();
    private object? _holder; // the claiming transaction; only its identity matters
    private BatchOrigin _claimed;
    private long _deliveredEnd = start;
    private volatile bool _isOutcomeUnknown;

    internal OwnedPartition Partition => fetchState.Partition;

    /// <summary>
    /// True if the claiming transaction ended with an unknown outcome. The group's committed offset then shows whether
    /// the transaction committed.
    /// </summary>
    internal bool IsOutcomeUnknown => _isOutcomeUnknown;

    private long ClaimedEnd => _holder is null ? fetchState.ProcessedOffset : _claimed.End;

    /// <summary>Records the delivery of a batch with the given exclusive end offset.</summary>
    internal BatchOrigin Deliver(ConsumerFlow flow, long end)
    {
        lock (_gate)
        {
            var batch = new BatchOrigin(
                flow,
                this,
                flow.Offsets.IsTransactional ? _deliveredEnd : fetchState.ProcessedOffset,
                end
            );
            _deliveredEnd = end;
            return batch;
        }
    }

    /// <exception cref="RaftLogException">
    /// The partition is no longer assigned, or the batch is no longer next in order.
    /// </exception>
    /// <exception cref="InvalidOperationException">The batch is already claimed or acknowledged.</exception>
    internal void Claim(object transaction, in BatchOrigin batch)
    {
        lock (_gate)
        {
            var isOutOfOrder =
                Partition.FetchState != fetchState
                || (_holder ?? transaction) != transaction
                || batch.Start > ClaimedEnd;
            if (Partition.IsUnassigned || isOutOfOrder)
                throw new RaftLogException(
                    $"Adding the offset of {Partition.Id.Name} to a transaction",
                    Partition.IsUnassigned ? PartitionLost : OutOfOrder,
                    TimeSpan.Zero
                );
            if (batch.Start < ClaimedEnd)
            {
                throw new InvalidOperationException(
                    $"The records of {Partition.Id.Name} before offset {ClaimedEnd} are already committed or in this transaction. Send the offsets of each batch once, before asking for the next."
                );
            }

            (_holder, _claimed) = (transaction, batch);
        }
    }

    /// <summary>Applies a finished transaction's outcome to its claim.</summary>
    internal void Release(object transaction, TransactionOutcome outcome)
    {
        lock (_gate)
        {
            if (_holder != transaction)
                return;
            if (outcome == TransactionOutcome.Unknown)
                _isOutcomeUnknown = true;
            else
                CompleteClaim(outcome == TransactionOutcome.Committed);
            if (outcome != TransactionOutcome.Committed)
                _claimed.Flow.Wake();
        }
    }

    /// <summary>Resolves an unknown outcome from the group's stable offset.</summary>
    internal void Resolve(long committed)
    {
        lock (_gate)
            CompleteClaim(committed == _claimed.End);
    }

    /// <summary>Rewinds to the end of the last claim. Called only by the read loop.</summary>
    /// <param name="isFetchLost">True if fetched but undelivered records were discarded.</param>
    /// <returns>True if records will be redelivered.</returns>
    internal bool RewindUnclaimed(bool isFetchLost = false)
    {
        lock (_gate)
        {
            var (delivered, claimed) = (_deliveredEnd, ClaimedEnd);
            if (delivered != claimed || isFetchLost)
                fetchState.Rewind(claimed);
            _deliveredEnd = claimed;
            return delivered > claimed;
        }
    }

    private void CompleteClaim(bool isCommitted)
    {
        if (isCommitted)
            fetchState.MarkProcessed(_claimed.End);
        (_holder, _isOutcomeUnknown) = (null, false);
    }
}
