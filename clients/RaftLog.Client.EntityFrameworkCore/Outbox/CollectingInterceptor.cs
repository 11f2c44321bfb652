using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Runs <see cref="OutboxOptions.OnSaving"/> after the application's interceptors, which may raise further events.
/// </summary>
internal sealed class CollectingInterceptor(OutboxInterceptor outbox) : SaveChangesInterceptor
{
    public override InterceptionResult<int> SavingChanges(
        DbContextEventData eventData,
        InterceptionResult<int> result
    ) => SavingChangesAsync(eventData, result).AsTask().GetAwaiter().GetResult();

    public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        if (eventData.Context is not { } context)
            return result;
        var pending = outbox.PendingOf(context);
        pending.MarkFlow();
        if (outbox.Options.OnSaving is { } hook)
            await hook(context, cancellationToken).ConfigureAwait(false);
        pending.EndCollection();
        return result;
    }
}
