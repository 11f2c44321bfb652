namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The entities and records that one transaction has saved. After a rollback, a context still regards those entities
/// as saved, so a repeat may store only the records.
/// </summary>
/// <param name="context">The context.</param>
/// <param name="transaction">The id of an explicit transaction, or an ambient one's information.</param>
internal sealed class TransactionWork(DbContext context, object transaction)
{
    private readonly StrategyAttempt _attempt = StrategyAttempt.Current;

    /// <summary>The first record, with the number of entities up to the end of its save.</summary>
    private (PendingRecord Record, int Entities)? _first;
    private int _entities;

    /// <summary>Shows whether the change tracker was cleared; null if it had no entity.</summary>
    private object? _trackedEntity;

    internal object Transaction => transaction;

    internal bool HasEntities => _entities > 0;

    internal bool HasRecords => _first is not null;

    internal void Add(int entities, List<PendingRecord> records)
    {
        _entities += entities;
        if (_first is null && records is [var record, ..])
            (_first, _trackedEntity) = ((record, _entities), context.TrackedEntities().FirstOrDefault());
    }

    /// <summary>True if this transaction repeats the first record of a rolled-back one, with fewer entities.</summary>
    internal bool IsPartialRepeatOf(TransactionWork earlier)
    {
        if (
            (_first, earlier._first) is not (var (record, entities), var (undone, needed))
            || undone.Loss is not (RecordLoss.Dropped or RecordLoss.Discarded)
            || entities >= needed
        )
            return false;

        // A repeated record may have a new time or id.
        var likeness = _attempt.IsRetryOf(earlier._attempt) ? Likeness.Topic : Likeness.Content;
        return OutboxTable.Describe(record.Row, likeness) == OutboxTable.Describe(undone.Row, likeness)
            && (
                earlier._trackedEntity is { } sample
                    ? context.TrackedEntities().Any(each => each == sample) && !record.Saves[^1].StartsOverWith(sample)
                    : entities == 0
            );
    }
}
