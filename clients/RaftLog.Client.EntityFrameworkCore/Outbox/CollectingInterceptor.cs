using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Runs <see cref="OutboxOptions.OnSaving"/> after the application's interceptors, which may raise further events. It
/// also runs before a savepoint, whose rollback would otherwise undo the events of earlier work.
/// </summary>
internal sealed class CollectingInterceptor(OutboxInterceptor outbox)
    : DbTransactionInterceptor,
        ISaveChangesInterceptor
{
    private const int NestedSavesMax = 32;

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        Wait(() => BeforeSaveAsync(eventData.Context, isAsync: false, CancellationToken.None));
        return result;
    }

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        await BeforeSaveAsync(eventData.Context, isAsync: true, cancellationToken).ConfigureAwait(false);
        return result;
    }

    public override InterceptionResult CreatingSavepoint(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        Wait(() => BeforeSavepointAsync(eventData.Context, CancellationToken.None));
        return result;
    }

    public override async ValueTask<InterceptionResult> CreatingSavepointAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        await BeforeSavepointAsync(eventData.Context, cancellationToken).ConfigureAwait(false);
        return result;
    }

    /// <summary>The hook's continuations must not wait for the blocked thread of a user interface.</summary>
    private static void Wait(Func<Task> work)
    {
        var caller = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            work().GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(caller);
        }
    }

    private async Task BeforeSaveAsync(DbContext? context, bool isAsync, CancellationToken ct)
    {
        if (context is null)
            return;
        var pending = outbox.PendingOf(context);
        if (pending.InterceptorDepth > NestedSavesMax)
            throw new InvalidOperationException(
                $"More than {NestedSavesMax} saves are nested, probably because an event's handler saves, and that save dispatches the event again. Leave the save to the caller."
            );
        await RunHookAsync(context, ct).ConfigureAwait(false);

        // Otherwise a change or a record could commit by itself, although the rest of its transaction fails.
        if (context.IsMySql() && context.Database.CurrentTransaction is not null && context.ChangeTracker.HasChanges())
            await ImplicitCommit.ResumeAsync(context, isAsync, ct).ConfigureAwait(false);

        // This check needs the connection each time, which may be busy with a query while a record is added.
        if (pending.HasUnsaved && outbox.Writer.Relayed is { } relayed && SchemaSwitches.MayRedirect(context))
            await relayed.CheckAsync(context, ct).ConfigureAwait(false);
        pending.EndCollection();
    }

    private async Task BeforeSavepointAsync(DbContext? context, CancellationToken ct)
    {
        if (context is null || outbox.PendingOf(context) is not { IsWriting: false, IsInSave: false } pending)
            return;
        pending.IsBeforeSavepoint = true;
        try
        {
            await RunHookAsync(context, ct).ConfigureAwait(false);
        }
        finally
        {
            pending.IsBeforeSavepoint = false;
        }
    }

    /// <summary>A multicast delegate would return only its last task.</summary>
    private async Task RunHookAsync(DbContext context, CancellationToken ct)
    {
        foreach (var hook in Delegate.EnumerateInvocationList(outbox.Options.OnSaving))
            await hook(context, ct).ConfigureAwait(false);
    }
}
