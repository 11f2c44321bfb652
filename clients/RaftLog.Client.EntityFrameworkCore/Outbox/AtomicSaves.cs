namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Keeps a context from committing a part of a save with records. Such a save gets a transaction, and a failure that
/// no savepoint undoes prevents the commit. Not thread-safe, like the context.
/// </summary>
internal sealed class AtomicSaves(DbContext context)
{
    private const string PartialSave =
        "A save with outbox records has failed, and no savepoint has undone it, so the transaction may hold a part of it. Repeat all the work in a new transaction.";

    /// <summary>The application's setting, while a save overrides it.</summary>
    private AutoTransactionBehavior? _overridden;
    private (Guid Transaction, string Reason)? _doomed;

    /// <summary>True while the savepoint of a save is neither released nor rolled back.</summary>
    internal bool HasOpenSavepoint { get; set; }

    /// <summary>
    /// In SQLite, even a single statement gets a transaction. Without WAL, the driver reports success for a statement
    /// with RETURNING whose implicit commit a reader has blocked (dotnet/efcore#32740), and the relay is such a reader.
    /// </summary>
    internal void ForceTransaction(bool hasRecords)
    {
        var database = context.Database;
        if (database.AutoTransactionBehavior == AutoTransactionBehavior.Never && !hasRecords)
            return;
        if (context.IsSqlite())
            Override(AutoTransactionBehavior.Always);
        else if (database.AutoTransactionBehavior == AutoTransactionBehavior.Never)
            Override(AutoTransactionBehavior.WhenNeeded);

        void Override(AutoTransactionBehavior behavior)
        {
            _overridden ??= database.AutoTransactionBehavior;
            database.AutoTransactionBehavior = behavior;
        }
    }

    internal void RestoreTransactionBehavior()
    {
        if (_overridden is { } behavior)
            (context.Database.AutoTransactionBehavior, _overridden) = (behavior, null);
    }

    internal void OnSaveFailed()
    {
        // EF Core undoes only a save that has a savepoint and is not cancelled. No ambient transaction has savepoints.
        var usesSavepoint =
            context.Database is { CurrentTransaction.SupportsSavepoints: true, AutoSavepointsEnabled: true };
        if (!usesSavepoint || HasOpenSavepoint)
            PreventCommit(PartialSave);
    }

    internal void PreventCommit(string reason)
    {
        if (context.Database.CurrentTransaction is { } transaction)
            _doomed = (transaction.TransactionId, reason);
        else
            context.AmbientTransaction()?.Rollback(new InvalidOperationException(reason));
    }

    /// <exception cref="InvalidOperationException">The transaction must not commit.</exception>
    internal void CheckCommit(Guid transaction)
    {
        if (_doomed is var (doomed, reason) && doomed == transaction)
            throw new InvalidOperationException(reason);
    }
}
