using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RaftLog.Client.Consuming;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Passes the saves and transactions of each context to its <see cref="PendingRecords"/>, and signals their commits. A
/// context finds its outbox through this interceptor. Thread-safe.
/// </summary>
internal sealed class OutboxInterceptor(OutboxWriter writer, OutboxOptions options)
    : DbTransactionInterceptor,
        ISaveChangesInterceptor,
        IDbConnectionInterceptor
{
    /// <summary>Each row is a parameter, and databases limit their number.</summary>
    private const int RowsPerQuery = 1000;

    private readonly ConditionalWeakTable<DbContext, PendingRecords> _pending = [];

    internal OutboxWriter Writer => writer;

    internal OutboxOptions Options => options;

    /// <summary>Set after a transaction with records has committed in this process.</summary>
    internal AsyncSignal Commits { get; } = new();

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        // A context with its own internal service provider has no SaveScopeInterceptor.
        if (PendingOf(eventData) is { InterceptorDepth: 0 } pending)
            pending.BeginSave();
        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(SavingChanges(eventData, result));

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context is not { } context)
            return result;
        var pending = PendingOf(context);
        pending.EndSave();
        if (context.Database.CurrentTransaction is not null || !pending.AwaitsCommit)
            return result;
        pending.AwaitsCommit = false;
        if (context.AmbientTransaction() is { } ambient)
            ambient.TransactionCompleted += (_, _) => Commits.Set();
        else
            Commits.Set();
        return result;
    }

    public ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(SavedChanges(eventData, result));

    /// <summary>A later interceptor may throw another exception, which suppresses the context's event.</summary>
    public void SaveChangesFailed(DbContextErrorEventData eventData) => SaveChangesCanceled(eventData);

    public Task SaveChangesFailedAsync(
        DbContextErrorEventData eventData,
        CancellationToken cancellationToken = default
    ) => SaveChangesCanceledAsync(eventData, cancellationToken);

    public void SaveChangesCanceled(DbContextEventData eventData) => PendingOf(eventData)?.FailSave();

    public Task SaveChangesCanceledAsync(DbContextEventData eventData, CancellationToken cancellationToken = default) =>
        Run(() => SaveChangesCanceled(eventData));

    /// <summary>No event reports a new <see cref="TransactionScope"/>, but it enlists each connection.</summary>
    public void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData)
    {
        if (Transaction.Current is { } ambient)
            PendingOf(eventData)?.BeginTransaction(ambient.TransactionInformation);
    }

    public Task ConnectionOpenedAsync(
        DbConnection connection,
        ConnectionEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => Run(() => ConnectionOpened(connection, eventData));

    public override DbTransaction TransactionStarted(
        DbConnection connection,
        TransactionEndEventData eventData,
        DbTransaction result
    )
    {
        PendingOf(eventData)?.BeginTransaction(eventData.TransactionId);
        return result;
    }

    public override ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection,
        TransactionEndEventData eventData,
        DbTransaction result,
        CancellationToken cancellationToken = default
    ) => new(TransactionStarted(connection, eventData, result));

    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        PendingOf(eventData)?.CheckCommit(eventData.TransactionId);
        return result;
    }

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(TransactionCommitting(transaction, eventData, result));

    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (PendingOf(eventData) is not { } pending)
            return;
        pending.Committed(eventData.TransactionId);
        if (!pending.AwaitsCommit)
            return;
        pending.AwaitsCommit = pending.HasUnsaved;
        Commits.Set();
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => Run(() => TransactionCommitted(transaction, eventData));

    public override void CreatedSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        PendingOf(eventData)?.CreatedSavepoint(eventData.TransactionId);

    public override Task CreatedSavepointAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        CancellationToken cancellationToken = default
    ) => Run(() => CreatedSavepoint(transaction, eventData));

    public override void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        RolledBackAsync(eventData, static ids => Task.FromResult(ids.ToHashSet())).GetAwaiter().GetResult();

    public override Task RolledBackToSavepointAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        CancellationToken cancellationToken = default
    ) => RolledBackAsync(eventData, ids => ids.ToHashSetAsync(cancellationToken));

    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    internal static OutboxInterceptor Of(DbContext context) =>
        Interceptors.Find<OutboxInterceptor>(context)
        ?? throw new InvalidOperationException(
            $"This {context.GetType().Name} has no outbox. Call AddRaftLog().AddOutbox<{context.GetType().Name}>(), and get the context from dependency injection."
        );

    internal PendingRecords PendingOf(DbContext context) => _pending.GetValue(context, static each => new(each));

    private static Task Run(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private async Task RolledBackAsync(TransactionEventData eventData, Func<IQueryable<Guid>, Task<HashSet<Guid>>> read)
    {
        if (eventData.Context is not { } context)
            return;
        var pending = PendingOf(context);
        if (pending.RolledBackToSavepoint() is not [_, ..] saved)
            return;
        HashSet<Guid> kept = [];
        foreach (var rows in saved.Chunk(RowsPerQuery))
            kept.UnionWith(await read(new OutboxTable(context).IdsAmong([.. rows])).ConfigureAwait(false));
        pending.RolledBack([.. saved.Where(row => !kept.Contains(OutboxTable.IdOf(row)))]);
    }

    private PendingRecords? PendingOf(DbContextEventData eventData) =>
        eventData.Context is { } context ? PendingOf(context) : null;
}
