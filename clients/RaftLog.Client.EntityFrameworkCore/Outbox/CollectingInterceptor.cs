using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Runs <see cref="OutboxOptions.OnSaving"/> after the application's interceptors, which may raise further events.
/// </summary>
internal sealed class CollectingInterceptor(OutboxInterceptor outbox) : SaveChangesInterceptor
{
    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        // The hook's continuations must not wait for the blocked thread of a user interface.
        var caller = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            CollectAsync(eventData.Context, isAsync: false, CancellationToken.None).GetAwaiter().GetResult();
            return result;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(caller);
        }
    }

    public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        await CollectAsync(eventData.Context, isAsync: true, cancellationToken).ConfigureAwait(false);
        return result;
    }

    private async Task CollectAsync(DbContext? context, bool isAsync, CancellationToken ct)
    {
        if (context is null)
            return;
        var pending = outbox.PendingOf(context);

        // A multicast delegate would return only its last task.
        foreach (var hook in Delegate.EnumerateInvocationList(outbox.Options.OnSaving))
            await hook(context, ct).ConfigureAwait(false);

        // Otherwise a record could commit by itself, although the rest of its save fails.
        if (pending.HasUnsaved)
            await ImplicitCommit.ResumeAsync(context, isAsync, ct).ConfigureAwait(false);

        // This check needs the connection each time, which may be busy with a query while a record is added.
        if (pending.HasUnsaved && outbox.Writer.Relayed is { } relayed && SchemaSwitches.MayRedirect(context))
            await relayed.CheckAsync(context, ct).ConfigureAwait(false);
        pending.EndCollection();
    }
}
