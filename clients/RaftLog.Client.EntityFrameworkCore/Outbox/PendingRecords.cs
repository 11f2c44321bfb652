using System.Transactions;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The unsaved records of one context (ADR 0045). Invariant: a record is stored by its first attempt, by a repeat of
/// that attempt, or after <see cref="Keep"/>. An attempt is a save, or a transaction that begins while the record is
/// pending. Not thread-safe, like the context.
/// </summary>
internal sealed class PendingRecords(DbContext context)
{
    private const string PartialSave =
        "A save with outbox records has failed in a transaction without savepoints, which may hold a part of it. Repeat all the work in a new transaction.";

    /// <summary>The save whose interceptors are running. EF Core reports no exception of an interceptor.</summary>
    private static readonly AsyncLocal<(PendingRecords Owner, int SavesBefore)> RunningSave = new();

    private readonly List<PendingRecord> _records = [];

    /// <summary>The changes for which saves have collected records that the application has discarded.</summary>
    private readonly HashSet<ChangeSet> _changesWithoutRecords = [];

    /// <summary>The saved rows that were still unsaved at a savepoint of the current transaction.</summary>
    private readonly List<Row> _savedBehindSavepoint = [];

    /// <summary>The change sets since the last time that no record was pending.</summary>
    private readonly List<ChangeSet> _watched = [];
    private Attempt? _attempt;
    private int _saves;
    private bool _isInHook;

    /// <summary>True during a save, and after one that an interceptor's exception has ended.</summary>
    private bool _maySave;
    private object? _transactionWithSavepoint;
    private Guid? _transactionWithPartialSave;

    internal RecordIds Ids { get; } = new();

    /// <summary>True if a record was added since the relay was last signalled.</summary>
    internal bool AwaitsCommit { get; set; }

    internal bool HasUnsaved => !IsWriting && _records.Exists(static each => !each.IsStored);

    private bool IsInSave => RunningSave.Value == (this, _saves);

    /// <summary>True while a save uses the database. Its transaction and savepoint are not the application's.</summary>
#pragma warning disable EF1001 // No public API tells such a save from one that an interceptor's exception has ended.
    private bool IsWriting => context.GetService<IStateManager>().SavingChanges;
#pragma warning restore EF1001

    /// <summary>The id of the explicit transaction, or the ambient one's information; null for none.</summary>
    private object? CurrentTransaction =>
        (object?)context.Database.CurrentTransaction?.TransactionId ?? AmbientTransaction?.TransactionInformation;

    private Transaction? AmbientTransaction => context.Database.GetEnlistedTransaction() ?? Transaction.Current;

    /// <exception cref="InvalidOperationException">A repeated save would store the record twice.</exception>
    internal void Add(Row row)
    {
        if (_attempt is { IsRetry: true })
            Prune();

        // A record that a save collects belongs to the save's changes, which outlive a rollback.
        var record = new PendingRecord(row)
        {
            Transaction = IsInSave ? null : CurrentTransaction,
            FollowsSavepoint = CurrentTransaction?.Equals(_transactionWithSavepoint) == true,
        };
        _records.Add(record);
        AwaitsCommit = true;
        if (_attempt is { IsRetry: true })
        {
            // An interceptor adds its record after this save's check.
            record.CollectedFor = _maySave ? _attempt.Changes : null;
            if (!_isInHook)
                ThrowIfInDoubt();
        }
        else if (IsInSave)
        {
            _attempt ??= NewAttempt(isSave: true);
            (record.IsAttempted, record.CollectedFor) = (true, _attempt.Changes);
        }
    }

    /// <summary>Checks a hook's records after its end, so that it can remove the event of each added record.</summary>
    /// <inheritdoc cref="BeginSave" path="/exception"/>
    internal async ValueTask RunHookAsync(Func<ValueTask> hook)
    {
        _isInHook = true;
        try
        {
            await hook().ConfigureAwait(false);
        }
        finally
        {
            _isInHook = false;
        }

        if (_attempt is { IsRetry: true })
            ThrowIfInDoubt();
    }

    /// <summary>Marks the caller's asynchronous flow, so it must not be called from an async method.</summary>
    /// <exception cref="InvalidOperationException">The application may no longer want a record.</exception>
    internal void BeginSave()
    {
        Prune();
        ThrowIfInDoubt();
        ThrowIfChangesLackRecords();
        var isRetry = IsInSave ? _attempt is { IsRetry: true } : _attempt is { IsSave: true };
        _attempt = _records.Count == 0 ? null : NewAttempt(isSave: true) with { IsRetry = isRetry };
        _records.ForEach(static each => (each.IsAttempted, each.IsStored) = (true, false));
        (RunningSave.Value, _maySave) = ((this, _saves), true);

        // Unlike the interceptor's method, the event includes concurrency conflicts. A pool removes the handler.
        context.SaveChangesFailed -= OnSaveFailed;
        context.SaveChangesFailed += OnSaveFailed;
    }

    internal void EndSave()
    {
        (_saves, _maySave) = (_saves + 1, false);
        _records.ForEach(static each => each.IsStored = true);
        Prune();
    }

    internal void FailSave()
    {
        _maySave = false;
        if (_records.Count == 0)
            return;
        _attempt ??= NewAttempt(isSave: true);
        PreventPartialCommit();
        foreach (var record in _records.Where(static each => !each.IsAttempted))
            (record.IsAttempted, record.CollectedFor) = (true, _attempt?.Changes);
    }

    /// <param name="id">The id of an explicit transaction, or an ambient one's information.</param>
    internal void BeginTransaction(object id)
    {
        if (IsWriting)
            return;
        Prune();
        if (_attempt?.Transaction is { } earlier && IsCommitted(earlier))
            Committed(earlier);
        if (_attempt is not null)
        {
            _attempt = _attempt with { Transaction = _attempt.Transaction ?? id };
        }
        else if (_records.Count > 0)
        {
            _attempt = NewAttempt(isSave: false) with { Transaction = id };
            _records.ForEach(static each => each.IsAttempted = true);
        }
    }

    /// <exception cref="InvalidOperationException">The transaction lacks a record that belongs to it.</exception>
    internal void CheckCommit(Guid id)
    {
        if (id == _transactionWithPartialSave)
            throw new InvalidOperationException(PartialSave);
        Prune();
        var hasSave = _attempt is { IsSave: true } && id.Equals(_attempt.Transaction);
        if (_records.Exists(each => !each.IsStored && (id.Equals(each.Transaction) || (hasSave && each.IsAttempted))))
            throw new InvalidOperationException(
                "The transaction would commit without a record that belongs to it. Call SaveChanges or DiscardRecords before Commit."
            );
    }

    /// <summary>The records that remain may be saved later.</summary>
    internal void Committed(object transaction)
    {
        foreach (var record in _records.Where(each => transaction.Equals(each.Transaction)))
            record.Transaction = null;
        if (!transaction.Equals(_attempt?.Transaction))
            return;
        _attempt = _attempt is { IsSave: true } ? _attempt with { Transaction = null } : null;
        _records.ForEach(each => each.IsAttempted &= _attempt is not null);
    }

    internal void CreatedSavepoint(Guid transaction)
    {
        if (IsWriting)
            return;
        Prune();
        if (!transaction.Equals(_transactionWithSavepoint))
            _savedBehindSavepoint.Clear();
        _transactionWithSavepoint = transaction;
        _records.ForEach(static each => each.PrecedesSavepoint = true);
    }

    /// <summary>EF Core does not name the savepoint, so it may be the transaction's first.</summary>
    /// <returns>The saved rows to pass to <see cref="Restore"/> if the rollback has removed them.</returns>
    internal List<Row> RolledBackToSavepoint(Guid transaction)
    {
        if (IsWriting)
            return [];
        _records.ForEach(static each =>
            (each.IsRolledBack, each.IsStored) = (each.IsRolledBack || each.FollowsSavepoint, false)
        );
        return transaction.Equals(_transactionWithSavepoint) ? [.. _savedBehindSavepoint] : [];
    }

    /// <summary>Tracks a row again. Its work precedes the savepoint, so a part of it may still commit.</summary>
    internal void Restore(Row row)
    {
        _savedBehindSavepoint.Remove(row);
        new OutboxTable(context).AddAgain(row);
        _records.Add(
            new(row)
            {
                Transaction = CurrentTransaction,
                IsRolledBack = true,
                PrecedesSavepoint = true,
            }
        );
    }

    internal void Keep()
    {
        Prune();
        _attempt = null;
        for (var i = 0; i < _records.Count; i++)
            _records[i] = new(_records[i].Row)
            {
                Transaction = CurrentTransaction,
                CollectedFor = _records[i].CollectedFor,
                PrecedesSavepoint = _records[i].PrecedesSavepoint,
                FollowsSavepoint = _records[i].FollowsSavepoint,
            };
    }

    internal void Discard()
    {
        Prune();
        _changesWithoutRecords.UnionWith(_records.Select(static each => each.CollectedFor).OfType<ChangeSet>());
        _records.ForEach(each => context.Set<Row>(OutboxTable.Name).Entry(each.Row).State = EntityState.Detached);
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
                .Where(each => !each.IsStored && !(hasFailed && each.IsAttempted))
                .Select(static each => each.Row),
        ];
        _records.Clear();
        _changesWithoutRecords.Clear();
        _savedBehindSavepoint.Clear();
        (_attempt, _maySave) = (null, false);
        return rows;
    }

    private static bool IsCommitted(object? transaction) =>
        transaction is TransactionInformation { Status: TransactionStatus.Committed };

    /// <summary>EF Core undoes a failed save only with a savepoint, which no ambient transaction has.</summary>
    private void PreventPartialCommit()
    {
        if (context.Database.CurrentTransaction is not { } transaction)
            AmbientTransaction?.Rollback(new InvalidOperationException(PartialSave));
        else if (!(transaction.SupportsSavepoints && context.Database.AutoSavepointsEnabled))
            _transactionWithPartialSave = transaction.TransactionId;
    }

    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs e)
    {
        FailSave();
        if (e.Exception is DbUpdateConcurrencyException conflict)
            _attempt?.Changes.OnConflict(conflict.Entries);
    }

    private void OnStateChanged(object? sender, EntityStateChangedEventArgs e)
    {
        foreach (var changes in _watched)
            changes.OnStateChanged(e);
    }

    /// <summary>
    /// Forgets the rows that are saved or detached. A tracked row would stay in a long-lived context, and would be a
    /// duplicate key once the database reuses its number after a rollback.
    /// </summary>
    private void Prune()
    {
        _records.RemoveAll(record =>
        {
            var entry = context.Set<Row>(OutboxTable.Name).Entry(record.Row);
            if (entry.State == EntityState.Unchanged)
            {
                entry.State = EntityState.Detached;
                if (record.PrecedesSavepoint)
                    _savedBehindSavepoint.Add(record.Row);
            }

            return entry.State != EntityState.Added;
        });
        if (!_records.Exists(static each => each.IsAttempted))
            _attempt = null;
        if (_records.Count == 0 && _changesWithoutRecords.Count == 0)
            _watched.Clear();
    }

    /// <summary>The hook or interceptor has taken the entities' events, and will not add their records again.</summary>
    private void ThrowIfChangesLackRecords()
    {
        if (
            _changesWithoutRecords.Select(static each => each.FindPending()).OfType<object>().FirstOrDefault() is
            { } entity
        )
            throw new InvalidOperationException(
                $"The change of a {entity.GetType().Name} would be saved without the domain events that an earlier save has collected, and that DiscardRecords has dropped. Call ChangeTracker.Clear() instead, and repeat all the work."
            );
        _changesWithoutRecords.Clear();
    }

    private void ThrowIfInDoubt()
    {
        if (_records.Count > 0 && FindDoubt() is { } reason)
            throw new InvalidOperationException(
                $"A record for topic {OutboxTable.TopicOf(_records[0].Row)} may belong to work that has failed: {reason}. After the failure, call DiscardRecords() to drop the unsaved records, or KeepRecords() to publish them."
            );
    }

    private string? FindDoubt()
    {
        var current = CurrentTransaction;
        if (_records.Exists(each => each.IsRolledBack || HasEnded(each.Transaction)))
            return "it was added or saved in a transaction that has rolled back";
        if (_attempt is not { } attempt || (!attempt.IsSave && !HasEnded(attempt.Transaction)))
            return null;
        if (HasEnded(attempt.Transaction) && (current is null || !attempt.MayBeRepeating))
            return "a transaction has rolled back since it was added";
        if (_records.Exists(static each => !each.IsAttempted))
            return "it was not saved, and another record was added since";
        return attempt.Changes.FindWithdrawn() is { } entity
            ? $"it was not saved, and the change of a {entity.GetType().Name} was withdrawn"
            : null;

        bool HasEnded(object? transaction) =>
            transaction is not null && !transaction.Equals(current) && !IsCommitted(transaction);
    }

    private Attempt NewAttempt(bool isSave)
    {
        _watched.Add(new(context));
        context.ChangeTracker.StateChanged -= OnStateChanged;
        context.ChangeTracker.StateChanged += OnStateChanged;
        return new(isSave, CurrentTransaction, _watched[^1]);
    }

    /// <param name="IsSave">False for a transaction without a save so far.</param>
    /// <param name="Transaction">The transaction in which it ran; null for none.</param>
    /// <param name="Changes">The application's changes at its start.</param>
    private sealed record Attempt(bool IsSave, object? Transaction, ChangeSet Changes)
    {
        private readonly ExecutionStrategy? _strategy = ExecutionStrategy.Current;

        internal bool IsRetry { get; init; }

        /// <summary>False for a transaction with other work, such as one that stores the failure in an audit table.</summary>
        internal bool MayBeRepeating =>
            (_strategy is not null && _strategy == ExecutionStrategy.Current) || (IsSave && !Changes.HasGrown());
    }

    private sealed class PendingRecord(Row row)
    {
        internal Row Row => row;

        /// <summary>The transaction in which the record was added; null for none.</summary>
        internal object? Transaction { get; set; }

        /// <summary>The changes of the save whose hook or interceptor has added the record; null for none.</summary>
        internal ChangeSet? CollectedFor { get; set; }

        internal bool PrecedesSavepoint { get; set; }

        internal bool FollowsSavepoint { get; init; }

        internal bool IsRolledBack { get; set; }

        internal bool IsAttempted { get; set; }

        /// <summary>True after a save that does not accept its changes, and so leaves the row tracked as new.</summary>
        internal bool IsStored { get; set; }
    }
}
