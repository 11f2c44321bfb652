using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// Rejects the commands of a transaction that MySQL has rolled back for a deadlock. Its driver does not notice that, so
/// each further statement would commit by itself. Thread-safe.
/// </summary>
internal sealed class DeadlockGuard : DbCommandInterceptor, ISaveChangesInterceptor
{
    private readonly ConditionalWeakTable<IDbContextTransaction, DbException> _deadlocks = [];

    internal static DeadlockGuard Instance { get; } = new();

    public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result) =>
        eventData.Context?.Database.CurrentTransaction is { } transaction
        && _deadlocks.TryGetValue(transaction, out var deadlock)
            ? throw new InvalidOperationException(
                "A deadlock has rolled the transaction back. Dispose it, and repeat its work in a new one.",
                deadlock
            )
            : result;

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

    private void Note(DbContext? context, Exception failure)
    {
        if (
            context?.Database.CurrentTransaction is { } transaction
            && context.IsMySql()
            && failure.GetBaseException() is DbException error
            && Providers.IsConflict(error)
        )
            _deadlocks.TryAdd(transaction, error);
    }
}
