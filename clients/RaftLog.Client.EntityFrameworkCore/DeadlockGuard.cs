using System.Data;
using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// Rejects the commands of a transaction that MySQL has rolled back for a deadlock. Its driver does not notice that, so
/// each further statement would commit by itself. Thread-safe.
/// </summary>
internal sealed partial class DeadlockGuard : DbCommandInterceptor, ISaveChangesInterceptor
{
    private readonly ConditionalWeakTable<object, DbException?> _deadlocks = [];

    /// <summary>The transactions whose last query may fail among its rows, which no interceptor sees.</summary>
    private readonly ConditionalWeakTable<object, object?> _lockingReads = [];

    internal static DeadlockGuard Instance { get; } = new();

    public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (eventData.Context is not { } context || TransactionOf(context) is not { } transaction)
            return result;
        var own = context.Database.CurrentTransaction?.GetDbTransaction();
        if (_lockingReads.Remove(transaction) && HasJustRolledBack(context.Database.GetDbConnection(), own))
            NoteRollback(context, cause: null);
        ThrowIfRolledBack(context);
        if (own?.IsolationLevel == IsolationLevel.Serializable || LockingRead().IsMatch(result.CommandText))
            _lockingReads.TryAdd(transaction, null);
        return result;
    }

    public override void CommandFailed(DbCommand command, CommandErrorEventData eventData) =>
        Note(eventData.Context, eventData.Exception);

    public override Task CommandFailedAsync(
        DbCommand command,
        CommandErrorEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    /// <summary>A later statement of a batch fails while its result is read, and not as a command.</summary>
    public void SaveChangesFailed(DbContextErrorEventData eventData) => Note(eventData.Context, eventData.Exception);

    public Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        SaveChangesFailed(eventData);
        return Task.CompletedTask;
    }

    /// <param name="errors">The result of <c>SHOW ERRORS</c>.</param>
    internal static bool ListsDeadlock(DbDataReader errors) =>
        errors.Read() && Convert.ToInt32(errors["Code"], CultureInfo.InvariantCulture) is 1213 or 1020;

    internal void NoteRollback(DbContext context, DbException? cause)
    {
        if (TransactionOf(context) is { } transaction)
            _deadlocks.TryAdd(transaction, cause);
    }

    internal void ThrowIfRolledBack(DbContext context)
    {
        if (TransactionOf(context) is { } transaction && _deadlocks.TryGetValue(transaction, out var deadlock))
            throw new InvalidOperationException(
                "A deadlock has rolled the transaction back. Dispose it, and repeat its work in a new one.",
                deadlock
            );
    }

    [GeneratedRegex(@"FOR\s+(UPDATE|SHARE)|SHARE\s+MODE", RegexOptions.IgnoreCase)]
    private static partial Regex LockingRead();

    /// <summary>Returns a MySQL context's explicit or ambient transaction; null for none.</summary>
    private static object? TransactionOf(DbContext context) =>
        !context.IsMySql() ? null
        : context.Database.CurrentTransaction is { } own ? own
        : context.AmbientTransaction();

    private static bool HasJustRolledBack(DbConnection connection, DbTransaction? transaction)
    {
        if (connection.State != ConnectionState.Open || transaction is { Connection: null })
            return false;
        using var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = ("SHOW ERRORS", transaction);
        using var errors = command.ExecuteReader();
        return ListsDeadlock(errors);
    }

    private void Note(DbContext? context, Exception failure)
    {
        if (context is not null && failure.GetBaseException() is DbException error && Providers.IsConflict(error))
            NoteRollback(context, error);
    }
}
