namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The outbox of a scope's context.</summary>
/// <param name="scope">The provider of this outbox. A pooled context resolves its services from the root.</param>
/// <param name="context">Resolves it late, because the context or its interceptor may need this outbox.</param>
/// <param name="lifetimeCheck">Fails if the scope's other services get another instance, which they would save.</param>
internal sealed class ScopedOutbox(
    IServiceProvider scope,
    Func<DbContext> context,
    ScopedOutbox.Precondition lifetimeCheck
) : IOutbox
{
    public async Task<Guid> AddRecordAsync<TKey, TValue>(
        string topic,
        TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    )
    {
        await lifetimeCheck.CheckAsync().ConfigureAwait(false);
        var own = context();
        if (
            scope == lifetimeCheck.Root
            && SaveScopeInterceptor.CurrentContext is { } saving
            && saving != own
            && saving.GetType() == own.GetType()
        )
            throw new InvalidOperationException(
                $"This IOutbox belongs to the root provider, so the save of this {own.GetType().Name} would not store the record. Add the record to the context that the hook or interceptor gets, or register it with AddDbContext."
            );
        return await own.AddRecordAsync(topic, key, value, options, ct).ConfigureAwait(false);
    }

    public void KeepRecords() => context().KeepRecords();

    public void DiscardRecords() => context().DiscardRecords();

    /// <summary>Repeats a check until it has passed once, because it may fail with the database. Thread-safe.</summary>
    internal sealed class Precondition(IServiceProvider root, Func<Task> check)
    {
        private volatile bool _hasPassed;

        internal IServiceProvider Root => root;

        internal async ValueTask CheckAsync()
        {
            if (!_hasPassed)
                await check().ConfigureAwait(false);
            _hasPassed = true;
        }
    }
}
