using System.Transactions;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The uncommitted records of one context (ADR 0045). Invariant: a record is stored by its first attempt, by an exact
/// repeat of a save, or after <see cref="Keep"/>. An attempt is a save, or a transaction that begins while the record
/// is pending. Not thread-safe, like the context.
/// </summary>
internal sealed class PendingRecords(DbContext context)
{
    private const string AddedSince = "it was not saved, and another record was added since";

    /// <summary>An override may collect domain events and stamp times before any interceptor sees the save.</summary>
    private readonly bool _overridesSave = SaveOverrides.Of(context).HasAny;

    private readonly List<PendingRecord> _records = [];

    /// <summary>The saved records of the open transaction, whose rows are no longer tracked.</summary>
    private readonly List<PendingRecord> _saved = [];
    private readonly DroppedRecords _dropped = new();
    private readonly AtomicSaves _atomicSaves = new(context);

    /// <summary>The records for whose lack the last save was rejected.</summary>
    private List<PendingRecord> _missed = [];

    private Attempt? _attempt;

    /// <summary>The last save with entities in a transaction of this context, until that commits.</summary>
    private OpenSave? _openSave;

    /// <summary>True from the end of a save's hook until the end of that save.</summary>
    private bool _hasCollected;

    /// <summary>The last transaction whose end this context can observe.</summary>
    private object? _ownTransaction;
    private object? _transactionWithSavepoint;

    /// <summary>The last transaction whose commit has begun.</summary>
    private Guid? _committing;

    /// <summary>The writes of the running save, if it is in a transaction.</summary>
    private List<Write> _writes = [];

    internal RecordIds Ids { get; } = new();

    internal FailedAdds FailedAdds => field ??= new(context);

    internal Task LastAdd { get; set; } = Task.CompletedTask;

    /// <summary>True if a record was added since the relay was last signalled.</summary>
    internal bool AwaitsCommit { get; set; }

    internal bool HasUnsaved => !IsWriting && _records.Exists(static each => !each.IsStored);

    /// <summary>The number of saves whose interceptors are running.</summary>
    internal int InterceptorDepth { get; set; }

    internal bool IsInSave => InterceptorDepth > 0;

    /// <summary>True while a save uses the database. Its transaction and savepoint are not the application's.</summary>
#pragma warning disable EF1001 // No public API tells such a save from one that an interceptor's exception has ended.
    internal bool IsWriting => context.GetService<IStateManager>().SavingChanges;
#pragma warning restore EF1001

    private EntityWatcher Watcher => field ??= new(this);

    private TrackerGeneration Generation => field ??= new(context);

    private RolledBackWork Work => field ??= new(context, Generation);

    /// <summary>The id of the explicit transaction, or the ambient one's information; null for none.</summary>
    private object? CurrentTransaction =>
        (object?)context.Database.CurrentTransaction?.TransactionId
        ?? context.AmbientTransaction()?.TransactionInformation;

    /// <exception cref="InvalidOperationException">A repeated save would store the record twice.</exception>
    internal void Add(Row row)
    {
        // Clear detaches all rows, so the first one shows whether a pass over them is needed.
        if (_records is not [var first, ..] || !IsTracked(first))
            Prune();
        _dropped.OnAdded(row);
        var record = new PendingRecord(row, context.ContextId)
        {
            IsEvent = _overridesSave,
            Transaction = CurrentTransaction,
            FollowsSavepoint = CurrentTransaction?.Equals(_transactionWithSavepoint) == true,
        };

        if (record.AddedIn.Failures > 0)
            Supersede(record);
        _records.Add(record);
        AwaitsCommit = true;
        if (IsInSave)
            Collect(record);
        if (_hasCollected && _attempt is { IsRetry: true })
            throw InDoubt(AddedSince);
    }

    /// <exception cref="InvalidOperationException">The application may no longer want a record.</exception>
    internal void BeginSave()
    {
        if (CurrentTransaction is TransactionInformation ambient)
            BeginTransaction(ambient);
        FailedAdds.CheckSave();
        Prune();
        if (_records.Count > 0 && FindDoubt() is { } reason)
            throw InDoubt(reason);
        var isRetry = IsInSave ? _attempt is { IsRetry: true } : _attempt is { IsSave: true };
        _attempt = _records.Count == 0 ? null : NewSave() with { IsRetry = isRetry };
        foreach (var record in _records)
        {
            (record.IsAttempted, record.IsStored, record.Loss) = (true, false, null);
            record.Join(_attempt!.Changes!); // A save with records has changes.
        }

        (_hasCollected, _atomicSaves.HasOpenSavepoint) = (false, false);
        Watcher.BeginSave(context.ChangeTracker);

        // Unlike the interceptor's method, the event includes concurrency conflicts. A pool removes the handlers.
        context.SaveChangesFailed -= OnSaveFailed;
        context.SaveChangesFailed += OnSaveFailed;
    }

    /// <summary>Checks a save after its hook, which can therefore remove the event of each added record.</summary>
    /// <exception cref="InvalidOperationException">The save has too many records, or too few.</exception>
    internal void EndCollection()
    {
        CollectAdded();

        // An interceptor has caught the failure of its own save.
        if (_attempt?.Changes is { HasFailed: true } nested && FindDifference(nested) is { } reason)
            throw InDoubt(reason);
        _attempt?.Changes?.Incidental = Watcher.Incidental;
        if (CurrentTransaction is not null)
        {
            _attempt?.Changes?.CopyValues();
            _writes = Write.ListPending(context);
        }

        if (_records.Exists(static each => !each.IsAttempted))
            throw InDoubt(AddedSince);
        var check = new RepeatCheck(context, _records.Concat(_saved));
        _missed = check.Missing;
        check.Run();
        if (TakeUndoneSave() is { } undone && !check.IsRepeat)
            CheckEventsAfter(undone);
        _hasCollected = true;
        _atomicSaves.ForceTransaction(hasRecords: _records.Count > 0);
    }

    /// <exception cref="InvalidOperationException">The save repeats a record without its entities.</exception>
    internal void EndSave()
    {
        (_hasCollected, _atomicSaves.HasOpenSavepoint) = (false, false);
        _atomicSaves.RestoreTransactionBehavior();
        var transaction = CurrentTransaction;
        var isOwn = Equals(transaction, _ownTransaction);
        foreach (var record in _records)
        {
            (record.IsStored, record.StoredIn) = (true, isOwn ? transaction : null);
            if (transaction is null)
                record.Settle();
            else if (!isOwn)
                record.Loss = RecordLoss.OutcomeUnknown;
        }

        if (transaction is TransactionInformation && _records.ToList() is [_, ..] stored)
            context.AmbientTransaction()?.TransactionCompleted += (_, _) => SettleCommitted(stored);
        var problem = transaction is null ? null : Work.AddSave(transaction, _writes, _records);
        if (transaction is not null && isOwn && _writes.Count > 0)
            _openSave = new(transaction, Generation.Current, transaction.Equals(_transactionWithSavepoint));
        _writes = [];
        Prune();

        // A save that accepts no changes can be repeated.
        if (_records.Count > 0)
            _attempt?.Changes?.CopyValues();
        if (problem is null)
            return;
        _atomicSaves.PreventCommit(problem);
        throw new InvalidOperationException(problem);
    }

    internal void FailBeforeWrite()
    {
        _hasCollected = false;
        _atomicSaves.RestoreTransactionBehavior();
        CollectAdded();
        if (_records.Count == 0 || _attempt?.Changes is not { } changes)
            return;
        changes.CopyValues();
        changes.HasFailed = true;
    }

    internal void FailSave()
    {
        FailBeforeWrite();
        if (_records.Count > 0)
            _atomicSaves.OnSaveFailed();
    }

    /// <param name="id">The id of an explicit transaction, or an ambient one's information.</param>
    internal void BeginTransaction(object id)
    {
        if (IsWriting || id.Equals(_ownTransaction))
            return;
        Prune();
        _ownTransaction = id;
        if (_attempt?.Transaction is { } earlier && IsCommitted(earlier))
            Committed(earlier);
        _records.ForEach(each => each.PrecedesTransaction |= !id.Equals(each.Transaction));
        if (_attempt is not null)
        {
            _attempt = _attempt with { Transaction = _attempt.Transaction ?? id };
        }
        else if (_records.Count > 0)
        {
            _attempt = new(id, Changes: null);
            _records.ForEach(static each => each.IsAttempted = true);
        }
    }

    /// <exception cref="InvalidOperationException">The transaction lacks a record that belongs to it.</exception>
    internal void CheckCommit(Guid id)
    {
        if (IsWriting)
            return;
        _atomicSaves.CheckCommit(id);
        Prune();
        if (_records.Exists(each => !each.IsStored && BelongsTo(each, id)))
            throw new InvalidOperationException(
                "The transaction would commit without a record that belongs to it. Call SaveChanges or DiscardRecords before Commit."
            );
        _dropped.CheckCommit(id);
        if (Work.CheckCommit(id) is { } problem)
            throw new InvalidOperationException(problem);
        _committing = id;
    }

    /// <summary>The records that remain may be saved later.</summary>
    internal void Committed(object transaction)
    {
        Work.Committed(transaction);
        if (_openSave is { IsUndone: false } && transaction.Equals(_openSave.Transaction))
            _openSave = null;
        foreach (
            var record in _saved.Concat(_records).Where(each => each.IsStored && transaction.Equals(each.StoredIn))
        )
            record.Settle();
        _saved.RemoveAll(each => transaction.Equals(each.StoredIn));
        foreach (var record in _records)
        {
            record.Transaction = transaction.Equals(record.Transaction) ? null : record.Transaction;
            record.StoredIn = transaction.Equals(record.StoredIn) ? null : record.StoredIn;
        }

        if (!transaction.Equals(_attempt?.Transaction))
            return;
        _attempt = _attempt is { IsSave: true } ? _attempt with { Transaction = null } : null;
        _records.ForEach(each => each.IsAttempted &= _attempt is not null);
    }

    internal void CreatedSavepoint(Guid transaction)
    {
        _atomicSaves.HasOpenSavepoint = IsWriting;
        if (IsWriting)
            return;
        Prune();
        _transactionWithSavepoint = transaction;
        _records.ForEach(static each => each.PrecedesSavepoint = true);
    }

    /// <summary>EF Core does not name the savepoint, so it may be the transaction's first.</summary>
    /// <returns>The saved rows to pass to <see cref="RolledBack"/> if the rollback has removed them.</returns>
    internal List<Row> RolledBackToSavepoint()
    {
        _atomicSaves.HasOpenSavepoint = false;
        if (IsWriting)
            return [];
        if (_openSave is { FollowsSavepoint: true })
            _openSave = _openSave with { IsUndone = true };
        _records.ForEach(static each =>
            (each.IsRolledBack, each.IsStored) = (each.IsRolledBack || each.FollowsSavepoint, false)
        );
        return _saved.ConvertAll(static each => each.Row);
    }

    internal void RolledBack(HashSet<Row> rows) =>
        Undo(each => rows.Contains(each.Row), static each => each.PrecedesSavepoint);

    internal void Keep()
    {
        Prune();
        _attempt = null;
        TakeUndoneSave();
        FailedAdds.Clear();
        _missed.FindAll(static each => each.Loss == RecordLoss.Discarded).ForEach(static each => each.Settle());
        _records.ForEach(each => each.Confirm(CurrentTransaction));
    }

    internal void Discard()
    {
        Prune();
        FailedAdds.Clear();
        _dropped.OnDiscard(hasUnsaved: _records.Count > 0);
        if (_records.Count > 0)
            TakeUndoneSave();
        foreach (var record in _records)
        {
            // The event may be that of an entity that the transaction has saved already.
            if (
                record.IsCollected
                && CurrentTransaction is Guid open
                && Work.Latest is { HasEntities: true } work
                && open.Equals(work.Transaction)
            )
                _dropped.Add(record.Row, open, isDiscarded: true);
            context.EntryOf(record.Row).State = EntityState.Detached;
            record.Loss = RecordLoss.Discarded;
        }

        _records.Clear();
        _attempt = null;
    }

    /// <summary>Forgets all records, and returns those whose loss no exception has told the application.</summary>
    internal List<Row> End()
    {
        var hasFailed = _attempt is { IsSave: true } && !IsCommitted(_attempt.Transaction);
        List<Row> rows =
        [
            .. _records
                .Where(each => !each.IsStored && !each.IsRolledBack && !(hasFailed && each.IsAttempted))
                .Select(static each => each.Row),
        ];
        _records.Clear();
        _saved.Clear();
        _dropped.Clear();
        FailedAdds.Clear();
        (_attempt, _openSave, _hasCollected, _missed) = (null, null, false, []);
        Work.Clear();
        return rows;
    }

    private static bool IsCommitted(object? transaction) =>
        transaction is TransactionInformation { Status: TransactionStatus.Committed };

    private static bool IsOfOuterScope(PendingRecord record, object current) =>
        record.Transaction is TransactionInformation { Status: TransactionStatus.Active } scope
        && current is TransactionInformation
        && !scope.Equals(current);

    private static string? FindDifference(ChangeSet changes) =>
        !changes.HasValues ? "its save has failed, and the changes of that save are unknown"
        : changes.FindDifference() is { } entity
            ? $"it was not saved, and the change of a {entity.GetType().Name} is different now"
        : null;

    private static void SettleCommitted(List<PendingRecord> records) =>
        records.FindAll(static each => each.IsSettled).ForEach(static each => each.Settle());

    private bool IsTracked(PendingRecord record) => context.EntryOf(record.Row).State == EntityState.Added;

    private bool HasRolledBack(object? transaction) =>
        transaction is TransactionInformation ambient
            ? ambient.Status is TransactionStatus.Aborted or TransactionStatus.InDoubt
            : transaction is not null && !transaction.Equals(CurrentTransaction);

    private bool BelongsTo(PendingRecord record, Guid transaction) =>
        transaction.Equals(record.Transaction)
        || (record.IsAttempted && _attempt is { IsSave: true } && transaction.Equals(_attempt.Transaction));

    /// <param name="record">A record that was not saved, or whose save was rolled back.</param>
    /// <param name="open">The open transaction to which it belongs; null for none.</param>
    private void Drop(PendingRecord record, Guid? open)
    {
        (record.Loss, record.IsStored) = (RecordLoss.Dropped, false);
        if (open is { } transaction)
            _dropped.Add(record.Row, transaction);
    }

    /// <summary>
    /// Handles the record with the same key from an earlier run of the strategy's delegate, which can fail before its
    /// save or transaction begins.
    /// </summary>
    private void Supersede(PendingRecord record)
    {
        var earlier = _records.Find(each =>
            record.AddedIn.IsRetryOf(each.AddedIn) && OutboxTable.HaveSameKey(each.Row, record.Row)
        );
        earlier?.IsRepeated = true;
    }

    /// <summary>
    /// An entity keeps an event that it has raised after a save, even if that save is undone. The next save collects
    /// that event, and cannot tell it from a new one.
    /// </summary>
    private void CheckEventsAfter(OpenSave save)
    {
        var events = _records.FindAll(static each => each is { IsEvent: true, Saves.Count: 1 });
        if (events.Count == 0 || save.Generation != Generation.Current || !Work.RemembersLatest)
            return;
        events.ForEach(static each => each.IsRolledBack = true);
        throw InDoubt("its entity may have raised it in a transaction that has rolled back");
    }

    /// <summary>Each rollback asks for one decision.</summary>
    private OpenSave? TakeUndoneSave()
    {
        if (_openSave is not { } save || !(save.IsUndone || HasRolledBack(save.Transaction)))
            return null;
        _openSave = null;
        return save;
    }

    /// <summary>Adds the records of interceptors that no <see cref="SaveScopeInterceptor"/> encloses.</summary>
    private void CollectAdded() =>
        _records.FindAll(static each => each is { IsAttempted: false, IsCollected: false }).ForEach(Collect);

    /// <summary>Such a record belongs to the save's changes, which outlive a rollback.</summary>
    private void Collect(PendingRecord record)
    {
        _attempt = _attempt is { IsSave: true } ? _attempt : NewSave();
        (record.IsCollected, record.IsAttempted, record.Transaction) = (true, !_attempt.IsRetry, null);
        record.IsEvent = true;
        record.Join(_attempt.Changes!); // It is a save.
    }

    /// <summary>Handles the saved records that a rollback has removed.</summary>
    /// <param name="isRemoved">Selects them.</param>
    /// <param name="precedes">True for one that is older than the undone work, whose repeat would lack it.</param>
    private void Undo(Predicate<PendingRecord> isRemoved, Func<PendingRecord, bool> precedes)
    {
        var removed = _saved.FindAll(isRemoved);
        _saved.RemoveAll(isRemoved);
        var cleared = removed
            .Where(precedes)
            .SelectMany(static each => each.Saves)
            .Distinct()
            .Where(static each => each.IsCleared())
            .ToHashSet();
        foreach (var record in removed)
        {
            if (!precedes(record) || cleared.Overlaps(record.Saves))
            {
                var open =
                    precedes(record) && Equals(CurrentTransaction, record.StoredIn) ? record.StoredIn as Guid? : null;
                record.IsEvent |= precedes(record);
                Drop(record, open);
                continue;
            }

            new OutboxTable(context).AddAgain(record.Row);
            record.Confirm(CurrentTransaction);
            (record.StoredIn, record.IsRolledBack) = (null, true);
            _records.Add(record);
        }
    }

    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs e) => FailSave();

    /// <summary>
    /// Takes note of what has happened without an event: rows that are saved or cleared, and transactions that have
    /// ended. A saved row is detached, because the database may reuse its number after a rollback.
    /// </summary>
    private void Prune()
    {
        _records.RemoveAll(record =>
        {
            if (IsTracked(record))
                return false;
            var isAccepted = context.EntryOf(record.Row).State == EntityState.Unchanged;
            context.EntryOf(record.Row).State = EntityState.Detached;

            // An application can detach a row by accident, because a failed save lists it among its entries.
            record.IsEvent |= !record.IsStored && record.Saves.Exists(static each => !each.IsCleared());
            if (!record.IsStored)
                Drop(record, CurrentTransaction is Guid id && BelongsTo(record, id) ? id : null);
            else if (isAccepted && record.StoredIn is Guid stored && stored == _committing)
                AcceptVerified(record);
            else if (record.StoredIn is not null)
                _saved.Add(record);
            return true;
        });
        if (_saved is [var oldest, ..] && !oldest.StoredIn!.Equals(CurrentTransaction)) // It has a transaction.
        {
            _saved.RemoveAll(static each => each.IsSettled);
            Undo(each => HasRolledBack(each.StoredIn), static each => each.PrecedesTransaction);
        }

        if (!_records.Exists(static each => each.IsAttempted))
            _attempt = null;
    }

    /// <summary><c>AcceptAllChanges</c> follows a commit that the application has verified.</summary>
    private void AcceptVerified(PendingRecord record)
    {
        record.Settle();
        if (Equals(_openSave?.Transaction, record.StoredIn))
            _openSave = null;
    }

    private InvalidOperationException InDoubt(string reason) =>
        new(
            $"A record for topic {OutboxTable.TopicOf(_records[0].Row)} may belong to work that has failed: {reason}. After a failure, call ChangeTracker.Clear(), and repeat the work with newly loaded entities. To keep the tracked changes instead, decide on their records with DiscardRecords() or KeepRecords()."
        );

    private string? FindDoubt()
    {
        if (_records.Exists(static each => each.IsRepeated))
            return "a retry of its execution strategy has added a record with the same key";
        if (_records.Exists(each => each.IsRolledBack || HasRolledBack(each.Transaction)))
            return "it was added or saved in a transaction that has rolled back";
        if (CurrentTransaction is { } current && _records.Exists(each => IsOfOuterScope(each, current)))
            return "it was added in another TransactionScope, which can still roll back";
        if (HasRolledBack(_attempt?.Transaction) && (CurrentTransaction is null || _attempt is { IsSave: false }))
            return "a transaction has rolled back since it was added";
        if (IsInSave || _attempt?.Changes is not { } changes)
            return null;
        if (_records.Exists(static each => !each.IsAttempted))
            return AddedSince;
        if (changes.HasFailed && Work.Latest is { HasEntities: true } latest && HasLost(latest))
            return "it was not saved, and its transaction has rolled back the work of an earlier save";
        if (
            changes.IsBlindRepeat
            && HasRolledBack(_attempt.Transaction)
            && _records.Exists(static each => each.IsCollected)
        )
            return "its transaction has rolled back, and it had no entity whose repeat would show the work";
        return FindDifference(changes);

        bool HasLost(TransactionWork work) =>
            work.Transaction.Equals(_attempt.Transaction) && HasRolledBack(work.Transaction);
    }

    private Attempt NewSave() => new(CurrentTransaction, new ChangeSet(context, Generation, _overridesSave));

    private sealed record OpenSave(object Transaction, object Generation, bool FollowsSavepoint, bool IsUndone = false);

    /// <param name="Transaction">The transaction in which it ran; null for none.</param>
    /// <param name="Changes">The application's changes; null for a transaction without a save so far.</param>
    private sealed record Attempt(object? Transaction, ChangeSet? Changes)
    {
        internal bool IsSave => Changes is not null;

        internal bool IsRetry { get; init; }
    }
}
