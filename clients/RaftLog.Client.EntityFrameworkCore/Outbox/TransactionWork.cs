namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The writes and the first record that one transaction has saved.</summary>
/// <param name="transaction">The id of an explicit transaction, or an ambient one's information.</param>
internal sealed class TransactionWork(object transaction)
{
    private readonly StrategyAttempt _attempt = StrategyAttempt.Current;
    private readonly Dictionary<Write, int> _writes = [];

    /// <summary>The writes up to the end of the first record's save.</summary>
    private Dictionary<Write, int>? _earlyWrites;

    internal object Transaction => transaction;

    internal StrategyAttempt Attempt => _attempt;

    /// <summary>True if its strategy's delegate may have committed another transaction first.</summary>
    internal bool FollowsCommit { get; init; }

    /// <summary>False until an explicit transaction's commit has begun.</summary>
    internal bool MayHaveCommitted { get; set; } = transaction is not Guid;

    internal bool HasEntities => _writes.Count > 0;

    internal PendingRecord? FirstRecord { get; private set; }

    /// <summary>The tracker's generation after the last save, and some of its entities.</summary>
    internal (object Generation, object[] Entities) Tracked { get; set; }

    internal void Add(List<Write> writes, List<PendingRecord> records)
    {
        writes.ForEach(write => _writes[write] = _writes.GetValueOrDefault(write) + 1);
        if (FirstRecord is null && records is [var record, ..])
            (FirstRecord, _earlyWrites) = (record, new(_writes));
    }

    /// <summary>True if this transaction does again what an earlier one has failed to commit.</summary>
    internal bool Repeats(TransactionWork earlier)
    {
        // Only a retry shows that another context's transaction has failed.
        var isRetry = _attempt.IsRetryOf(earlier._attempt);
        if (
            earlier.FirstRecord is { Loss: var loss }
            && (loss is null || (loss == RecordLoss.OutcomeUnknown && !isRetry))
        )
            return false;

        // A repeated record may have a new time or id.
        var likeness = isRetry ? Likeness.Topic : Likeness.Content;
        return (isRetry && (!earlier.FollowsCommit || earlier.FirstRecord is null))
            || (
                (FirstRecord, earlier.FirstRecord) is ({ } record, { } undone)
                && OutboxTable.Describe(record.Row, likeness) == OutboxTable.Describe(undone.Row, likeness)
            );
    }

    /// <summary>Returns a write of an earlier transaction that this one lacks, or null.</summary>
    /// <param name="earlier">The transaction that this one repeats.</param>
    /// <param name="isComplete">False if the writes that followed the first record may still come.</param>
    internal Write? FindOmitted(TransactionWork earlier, bool isComplete) =>
        (isComplete ? earlier._writes : earlier._earlyWrites ?? earlier._writes)
            .Where(each => _writes.GetValueOrDefault(each.Key) < each.Value)
            .Select(static each => (Write?)each.Key)
            .FirstOrDefault();
}
