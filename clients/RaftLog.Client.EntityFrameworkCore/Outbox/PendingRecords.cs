using System.Transactions;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The unsaved records of one context (ADR 0045). Invariant: a record is stored by its first attempt, by a repeat of
/// that attempt, or after <see cref="Keep"/>. An attempt is a save, or a transaction that begins while the record is
/// pending. Not thread-safe, like the context.
/// </summary>
internal sealed class PendingRecords(DbContext context)
{
    /// <summary>The save whose interceptors are running. EF Core reports no exception of an interceptor.</summary>
    private static readonly AsyncLocal<(PendingRecords Owner, int SavesBefore)> RunningSave = new();

    private readonly List<PendingRecord> _records = [];
    private Attempt? _attempt;
    private int _saves;

    /// <summary>True during a save, whose own transaction and savepoint do not concern the application.</summary>
    private bool _isSaving;
    private object? _transactionWithSavepoint;

    internal RecordIds Ids { get; } = new();

    /// <summary>True if a record was added since the relay was last signalled.</summary>
    internal bool AwaitsCommit { get; set; }

    internal bool HasUnsaved => !_isSaving && _records.Exists(static each => !each.IsStored);

    private bool IsInSave => RunningSave.Value == (this, _saves);

    /// <summary>The id of the explicit transaction, or the ambient one's information; null for none.</summary>
    private object? CurrentTransaction =>
        (object?)context.Database.CurrentTransaction?.TransactionId
        ?? (context.Database.GetEnlistedTransaction() ?? Transaction.Current)?.TransactionInformation;

    /// <exception cref="InvalidOperationException">A repeated save would store the record twice.</exception>
    internal void Add(Row row)
    {
        if (_attempt is { IsRetry: true })
            Prune();
        var record = new PendingRecord(row) { Transaction = CurrentTransaction };
        record.FollowsSavepoint = record.Transaction?.Equals(_transactionWithSavepoint) == true;
        _records.Add(record);
        AwaitsCommit = true;

        // An interceptor may add its record after this save's check.
        if (_attempt is { IsRetry: true })
            ThrowIfInDoubt();
        if (!IsInSave)
            return;
        _attempt ??= NewAttempt(isSave: true);
        record.IsAttempted = true;
    }

    /// <summary>Marks the caller's asynchronous flow, so it must not be called from an async method.</summary>
    /// <exception cref="InvalidOperationException">The application may no longer want a record.</exception>
    internal void BeginSave()
    {
        Prune();
        ThrowIfInDoubt();
        var isRetry = IsInSave ? _attempt is { IsRetry: true } : _attempt is { IsSave: true };
        _attempt = _records.Count == 0 ? null : NewAttempt(isSave: true) with { IsRetry = isRetry };
        _records.ForEach(static each => (each.IsAttempted, each.IsStored) = (true, false));
        (RunningSave.Value, _isSaving) = ((this, _saves), true);

        // Unlike the interceptor's method, the event includes concurrency conflicts. A pool removes the handler.
        context.SaveChangesFailed -= OnSaveFailed;
        context.SaveChangesFailed += OnSaveFailed;
    }

    internal void EndSave()
    {
        (_saves, _isSaving) = (_saves + 1, false);
        _records.ForEach(static each => each.IsStored = true);
        Prune();
    }

    internal void FailSave()
    {
        _isSaving = false;
        if (_records.Count > 0)
            _attempt ??= NewAttempt(isSave: true);
        _records.ForEach(static each => each.IsAttempted = true);
    }

    internal void BeginTransaction(Guid id)
    {
        if (_isSaving)
            return;
        Prune();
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

    internal void CreatedSavepoint(Guid transaction) =>
        _transactionWithSavepoint = _isSaving ? _transactionWithSavepoint : transaction;

    /// <summary>EF Core does not name the savepoint, so it may be the transaction's first.</summary>
    internal void RolledBackToSavepoint()
    {
        if (!_isSaving)
            _records.ForEach(static each => (each.IsRolledBack, each.IsStored) = (each.FollowsSavepoint, false));
    }

    internal void Keep()
    {
        Prune();
        _attempt = null;
        for (var i = 0; i < _records.Count; i++)
            _records[i] = new(_records[i].Row) { Transaction = CurrentTransaction };
    }

    internal void Discard()
    {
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
        (_attempt, _isSaving) = (null, false);
        return rows;
    }

    private static bool IsCommitted(object? transaction) =>
        transaction is TransactionInformation { Status: TransactionStatus.Committed };

    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs e) => FailSave();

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
                entry.State = EntityState.Detached;
            return entry.State != EntityState.Added;
        });
        if (!_records.Exists(static each => each.IsAttempted))
            _attempt = null;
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
            return "it was added in a transaction that has rolled back";
        if (_attempt is not { } attempt || (!attempt.IsSave && !HasEnded(attempt.Transaction)))
            return null;
        if (current is null && HasEnded(attempt.Transaction))
            return "a transaction has rolled back since it was added";
        if (_records.Exists(static each => !each.IsAttempted))
            return "it was not saved, and another record was added since";

        // An interceptor may have turned a deletion into an update.
        var changes = ListChanges();
        return attempt
            .Changes.Where(each =>
                changes.GetValueOrDefault(each.Key) is var state
                && state != each.Value
                && (each.Value, state) is not (EntityState.Deleted, EntityState.Modified)
            )
            .Select(static each => $"it was not saved, and the change of a {each.Key.GetType().Name} was withdrawn")
            .FirstOrDefault();

        bool HasEnded(object? transaction) =>
            transaction is not null && !transaction.Equals(current) && !IsCommitted(transaction);
    }

    private Attempt NewAttempt(bool isSave) => new(isSave, CurrentTransaction, ListChanges());

    private Dictionary<object, EntityState> ListChanges() =>
        context
            .ChangeTracker.Entries()
            .Where(static each => each.State != EntityState.Unchanged && each.Metadata.Name != OutboxTable.Name)
            .ToDictionary(static each => each.Entity, static each => each.State, ReferenceEqualityComparer.Instance);

    /// <param name="IsSave">False for a transaction without a save so far.</param>
    /// <param name="Transaction">The transaction in which it ran; null for none.</param>
    /// <param name="Changes">The application's entities that had changes.</param>
    private sealed record Attempt(bool IsSave, object? Transaction, Dictionary<object, EntityState> Changes)
    {
        internal bool IsRetry { get; init; }
    }

    private sealed class PendingRecord(Row row)
    {
        internal Row Row => row;

        /// <summary>The transaction in which the record was added; null for none.</summary>
        internal object? Transaction { get; set; }

        internal bool FollowsSavepoint { get; set; }

        internal bool IsRolledBack { get; set; }

        internal bool IsAttempted { get; set; }

        /// <summary>True after a save that does not accept its changes, and so leaves the row tracked as new.</summary>
        internal bool IsStored { get; set; }
    }
}
