namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Keeps a context from committing a part of a save with records. Such a save gets a transaction, and a failure that
/// no savepoint undoes prevents the commit. Not thread-safe, like the context.
/// </summary>
internal sealed class AtomicSaves(DbContext context)
{
    private const string PartialSave =
        "A save with outbox records has failed, and no savepoint has undone it, so the transaction may hold a part of it. Repeat all the work in a new transaction.";

    /// <summary>True while a save uses a transaction that the application has switched off.</summary>
    private bool _hasForcedTransaction;
    private (Guid Transaction, string Reason)? _doomed;

    /// <summary>True while the savepoint of a save is neither released nor rolled back.</summary>
    internal bool HasOpenSavepoint { get; set; }

    internal void ForceTransaction()
    {
        if (context.Database.AutoTransactionBehavior != AutoTransactionBehavior.Never)
            return;
        context.Database.AutoTransactionBehavior = AutoTransactionBehavior.WhenNeeded;
        _hasForcedTransaction = true;
    }

    internal void RestoreTransactionBehavior()
    {
        if (_hasForcedTransaction)
            (context.Database.AutoTransactionBehavior, _hasForcedTransaction) = (AutoTransactionBehavior.Never, false);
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
