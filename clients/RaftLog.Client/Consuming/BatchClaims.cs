using RaftLog.Client.Transactions;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Sees to it that each batch of a passage is in exactly one transaction that is committed. A transaction can claim only the batch that begins where the last
/// claim ends, and what was handed out and is not claimed comes again. Thread-safe.
/// </summary>
internal sealed class BatchClaims(Passage passage, long start)
{
    private const string GoOn = "Dispose the transaction and read on: the records come again, here or elsewhere.";

    internal static readonly Problem Gone = new(ErrorCode.UnknownMemberId, Detail: "The consumer no longer has the partition.", Remedy: GoOn);

    private static readonly Problem OutOfTurn = new(
        ErrorCode.TransactionAbortable, Detail: "Records before the batch are not committed, or the consumer was moved.", Remedy: GoOn);

    private readonly Lock _gate = new();
    private TransactionWork? _holder;
    private BatchOrigin _claimed;
    private long _handedEnd = start;
    private volatile bool _isInDoubt;

    internal OwnedPartition Partition => passage.Partition;

    /// <summary>True when a producer has given up on learning what became of its claim. The group's offset tells.</summary>
    internal bool IsInDoubt => _isInDoubt;

    private long ClaimedEnd => _holder is null ? passage.Proven : _claimed.End;

    /// <summary>The program gets a batch that ends before an offset.</summary>
    internal BatchOrigin HandOut(ConsumerFlow flow, long end)
    {
        lock (_gate)
        {
            var batch = new BatchOrigin(flow, this, flow.Offsets.IsTransactional ? _handedEnd : passage.Proven, end);
            _handedEnd = end;
            return batch;
        }
    }

    /// <exception cref="RaftLogException">The batch is not the next one any more.</exception>
    /// <exception cref="InvalidOperationException">It is claimed or proven already.</exception>
    internal void Claim(TransactionWork transaction, in BatchOrigin batch)
    {
        lock (_gate)
        {
            var isOutOfTurn = Partition.Passage != passage || (_holder ?? transaction) != transaction || batch.Start > ClaimedEnd;
            if (Partition.IsGone || isOutOfTurn)
                throw new RaftLogException($"Adding the offset of {Partition.Id.Name} to a transaction", Partition.IsGone ? Gone : OutOfTurn, TimeSpan.Zero);
            if (batch.Start < ClaimedEnd)
            {
                throw new InvalidOperationException(
                    $"The records of {Partition.Id.Name} before offset {ClaimedEnd} are done or in this transaction already. Send the offsets of each batch once, before asking for the next.");
            }

            (_holder, _claimed) = (transaction, batch);
        }
    }

    /// <summary>A transaction that has claimed something is over.</summary>
    internal void Release(TransactionWork transaction, TransactionOutcome outcome)
    {
        lock (_gate)
        {
            if (_holder != transaction) return;
            if (outcome == TransactionOutcome.Unknown) _isInDoubt = true;
            else Settle(outcome == TransactionOutcome.Committed);
            if (outcome != TransactionOutcome.Committed) _claimed.Flow.Wake();
        }
    }

    /// <summary>Ends a doubt by the group's stable offset.</summary>
    internal void Resolve(long committed)
    {
        lock (_gate) Settle(committed == _claimed.End);
    }

    /// <summary>Has the passage go on behind the last claim. Only for who reads.</summary>
    /// <param name="isFetchLost">True when what was fetched and not handed out is gone.</param>
    /// <returns>True when records come again.</returns>
    internal bool TakeBack(bool isFetchLost = false)
    {
        lock (_gate)
        {
            var (handed, claimed) = (_handedEnd, ClaimedEnd);
            if (handed != claimed || isFetchLost) passage.Rewind(claimed);
            _handedEnd = claimed;
            return handed > claimed;
        }
    }

    private void Settle(bool isCommitted)
    {
        if (isCommitted) passage.Prove(_claimed.End);
        (_holder, _isInDoubt) = (null, false);
    }
}
