using System.Transactions;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>A record in <see cref="PendingRecords"/>.</summary>
/// <param name="row">The tracked row.</param>
/// <param name="contextId">The context that has added it. A pooled context gets a new id for each use.</param>
internal sealed class PendingRecord(Row row, DbContextId contextId)
{
    private bool _isSettled;

    internal Row Row => row;

    internal DbContextId ContextId => contextId;

    internal StrategyAttempt AddedIn { get; } = StrategyAttempt.Current;

    /// <summary>The transaction in which the application has added the record; null for none.</summary>
    internal object? Transaction { get; set; }

    /// <summary>The changes of the record's saves, oldest first.</summary>
    internal List<ChangeSet> Saves { get; } = [];

    /// <summary>True if a hook or an interceptor has added the record during a save.</summary>
    internal bool IsCollected { get; set; }

    /// <summary>True if repeated work may not add the record again, as for a domain event.</summary>
    internal bool IsEvent { get; set; }

    internal bool PrecedesTransaction { get; set; }

    internal bool PrecedesSavepoint { get; set; }

    internal bool FollowsSavepoint { get; init; }

    internal bool IsRolledBack { get; set; }

    internal bool IsRepeated { get; set; }

    internal bool IsAttempted { get; set; }

    /// <summary>True after a successful save. One that does not accept its changes leaves the row tracked.</summary>
    internal bool IsStored { get; set; }

    /// <summary>The transaction of the successful save, if this context can observe its commit.</summary>
    internal object? StoredIn { get; set; }

    /// <summary>Null while its context has the record.</summary>
    internal RecordLoss? Loss { get; set; }

    /// <summary>True if the record has committed, or if its entities no longer need it.</summary>
    internal bool IsSettled =>
        _isSettled || (IsStored && StoredIn is TransactionInformation { Status: TransactionStatus.Committed });

    internal void Confirm(object? transaction) =>
        (Transaction, IsAttempted, IsRolledBack, IsRepeated, IsStored) = (transaction, false, false, false, false);

    internal void Join(ChangeSet save)
    {
        Saves.Add(save);
        save.Add(this);
    }

    internal void Settle()
    {
        if (_isSettled)
            return;
        _isSettled = true;
        Saves.ForEach(static each => each.OnSettled());
    }

    /// <summary>True if the record may not commit with a save of that context.</summary>
    internal bool IsLostIn(DbContextId other) =>
        !IsSettled
        && (
            Loss is not null
            || (
                other != contextId
                && !(IsStored && StoredIn is TransactionInformation { Status: TransactionStatus.Active })
            )
        );

    internal bool IsNeededBy(Repeat repeat) =>
        repeat
        >= (
            Loss == RecordLoss.OutcomeUnknown ? Repeat.Retry
            : IsEvent ? Repeat.Owned
            : Repeat.Values
        );
}
