using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>
/// Keeps a handler's statements in the inbox's transaction: the handler cannot commit it, or open a second connection.
/// EF Core replaces a broken connection and forgets its transaction. Thread-safe.
/// </summary>
internal sealed partial class TransactionGuard
    : DbConnectionInterceptor,
        IDbTransactionInterceptor,
        IDbCommandInterceptor
{
    private readonly ConditionalWeakTable<DbContext, Attempt> _guarded = [];

    internal static TransactionGuard Instance { get; } = new();

    public override InterceptionResult ConnectionOpening(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) =>
        IsGuarded(eventData)
            ? throw new InvalidOperationException("The inbox's transaction has lost its database connection.")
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

    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result) =>
        eventData is { CommandSource: CommandSource.ExecuteSqlRaw, Context: { } context }
        && IsGuarded(eventData)
        && context.IsMySql()
        && ImplicitCommit().Match(result.CommandText) is { Success: true } statement
            ? throw new InvalidOperationException(
                $"In MySQL, {statement.Groups[1]} would commit the inbox's transaction. Run it with another context."
            )
            : result;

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

    internal Attempt Begin(DbContext context) => _guarded.GetValue(context, static _ => new());

    internal void End(DbContext context) => _guarded.Remove(context);

    [GeneratedRegex(
        @"(?:^|;)\s*(TRUNCATE|ALTER|RENAME|LOCK|ANALYZE|OPTIMIZE|GRANT|REVOKE|COMMIT|START\s+TRANSACTION|(?:CREATE|DROP)(?!\s+(?:OR\s+REPLACE\s+)?TEMPORARY))\b",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex ImplicitCommit();

    private bool IsGuarded(DbContextEventData eventData) =>
        eventData.Context is { } context && _guarded.TryGetValue(context, out _);

    /// <summary>The state of a guarded transaction.</summary>
    internal sealed class Attempt
    {
        /// <summary>True if the handler has rolled the transaction back, which closes its connection.</summary>
        internal bool IsRolledBack { get; set; }
    }
}
