namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The outbox of a scope's context.</summary>
/// <param name="context">Resolves it late, because the context or its interceptor may need this outbox.</param>
/// <param name="lifetimeCheck">Fails if the scope's other services get another instance, which they would save.</param>
internal sealed class ScopedOutbox(Func<DbContext> context, ScopedOutbox.Precondition lifetimeCheck) : IOutbox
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
        return await context().AddRecordAsync(topic, key, value, options, ct).ConfigureAwait(false);
    }

    public void KeepRecords() => context().KeepRecords();

    public void DiscardRecords() => context().DiscardRecords();

    /// <summary>Repeats a check until it has passed once, because it may fail with the database. Thread-safe.</summary>
    internal sealed class Precondition(Func<Task> check)
    {
        private volatile bool _hasPassed;

        internal async ValueTask CheckAsync()
        {
            if (!_hasPassed)
                await check().ConfigureAwait(false);
            _hasPassed = true;
        }
    }
}
