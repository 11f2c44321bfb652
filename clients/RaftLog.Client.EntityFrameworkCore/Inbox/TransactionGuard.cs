using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>
/// Keeps a handler's statements in the inbox's transaction: the handler cannot commit it, or open a second connection.
/// EF Core replaces a broken connection and forgets its transaction. Thread-safe.
/// </summary>
internal sealed class TransactionGuard : DbConnectionInterceptor, IDbTransactionInterceptor, ISaveChangesInterceptor
{
    private readonly ConditionalWeakTable<DbContext, Attempt> _guarded = [];

    internal static TransactionGuard Instance { get; } = new();

    public override InterceptionResult ConnectionOpening(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) =>
        IsGuarded(eventData)
            ? throw new InvalidOperationException(
                "The inbox's transaction has lost its database connection. If the handler closes or disposes that connection, remove the call."
            )
            : result;

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(ConnectionOpening(connection, eventData, result));

    public InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) =>
        IsGuarded(eventData)
            ? throw new InvalidOperationException(
                "The inbox commits its transaction itself. Remove the handler's Commit."
            )
            : result;

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(TransactionCommitting(transaction, eventData, result));

    public void TransactionRolledBack(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (eventData.Context is { } context && _guarded.TryGetValue(context, out var attempt))
            attempt.IsRolledBack = true;
    }

    public Task TransactionRolledBackAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        TransactionRolledBack(transaction, eventData);
        return Task.CompletedTask;
    }

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        ResumeAsync(eventData, isAsync: false, CancellationToken.None).GetAwaiter().GetResult();
        return result;
    }

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        await ResumeAsync(eventData, isAsync: true, cancellationToken).ConfigureAwait(false);
        return result;
    }

    internal Attempt Begin(DbContext context) => _guarded.GetValue(context, static _ => new());

    internal void End(DbContext context) => _guarded.Remove(context);

    private Task ResumeAsync(DbContextEventData eventData, bool isAsync, CancellationToken ct) =>
        eventData.Context is { } context && IsGuarded(eventData)
            ? ImplicitCommit.ResumeAsync(context, isAsync, ct)
            : Task.CompletedTask;

    private bool IsGuarded(DbContextEventData eventData) =>
        eventData.Context is { } context && _guarded.TryGetValue(context, out _);

    /// <summary>The state of a guarded transaction.</summary>
    internal sealed class Attempt
    {
        /// <summary>True if the handler has rolled the transaction back, which closes its connection.</summary>
        internal bool IsRolledBack { get; set; }
    }
}
