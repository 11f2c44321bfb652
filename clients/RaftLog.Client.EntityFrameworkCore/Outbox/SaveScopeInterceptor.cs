using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Encloses a save's interceptors. EF Core reports neither their exceptions, nor that one of them starts another save.
/// </summary>
internal sealed class SaveScopeInterceptor(OutboxInterceptor outbox, ISaveChangesInterceptor all)
    : ISaveChangesInterceptor
{
    private static readonly AsyncLocal<DbContext?> Saving = new();

    /// <summary>The context whose interceptors or hook have called the current code; null if there is none.</summary>
    internal static DbContext? CurrentContext => Saving.Value;

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        using var scope = Begin(eventData);
        result = all.SavingChanges(eventData, result);
        scope?.Complete();
        return result;
    }

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        using var scope = Begin(eventData);
        result = await all.SavingChangesAsync(eventData, result, cancellationToken).ConfigureAwait(false);
        scope?.Complete();
        return result;
    }

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result) => all.SavedChanges(eventData, result);

    public ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => all.SavedChangesAsync(eventData, result, cancellationToken);

    public void SaveChangesFailed(DbContextErrorEventData eventData) => all.SaveChangesFailed(eventData);

    public Task SaveChangesFailedAsync(
        DbContextErrorEventData eventData,
        CancellationToken cancellationToken = default
    ) => all.SaveChangesFailedAsync(eventData, cancellationToken);

    public void SaveChangesCanceled(DbContextEventData eventData) => all.SaveChangesCanceled(eventData);

    public Task SaveChangesCanceledAsync(DbContextEventData eventData, CancellationToken cancellationToken = default) =>
        all.SaveChangesCanceledAsync(eventData, cancellationToken);

    public InterceptionResult ThrowingConcurrencyException(
        ConcurrencyExceptionEventData eventData,
        InterceptionResult result
    ) => all.ThrowingConcurrencyException(eventData, result);

    public ValueTask<InterceptionResult> ThrowingConcurrencyExceptionAsync(
        ConcurrencyExceptionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => all.ThrowingConcurrencyExceptionAsync(eventData, result, cancellationToken);

    private Scope? Begin(DbContextEventData eventData)
    {
        if (eventData.Context is not { } context)
            return null;
        var pending = outbox.PendingOf(context);
        pending.BeginSave();
        pending.InterceptorDepth++;
        var scope = new Scope(pending, Saving.Value);
        Saving.Value = context;
        return scope;
    }

    private sealed class Scope(PendingRecords pending, DbContext? outer) : IDisposable
    {
        private bool _isComplete;

        public void Dispose()
        {
            pending.InterceptorDepth--;
            Saving.Value = outer;
            if (!_isComplete)
                pending.FailBeforeWrite();
        }

        internal void Complete() => _isComplete = true;
    }
}
