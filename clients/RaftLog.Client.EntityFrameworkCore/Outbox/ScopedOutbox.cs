namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The outbox of a scope's context.</summary>
/// <param name="context">The context.</param>
/// <param name="lifetimeCheck">Fails if the scope's other services get another instance, which they would save.</param>
internal sealed class ScopedOutbox(DbContext context, Lazy<Task> lifetimeCheck) : IOutbox
{
    public async Task<Guid> AddRecordAsync<TKey, TValue>(
        string topic,
        TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    )
    {
        await lifetimeCheck.Value.ConfigureAwait(false);
        return await context.AddRecordAsync(topic, key, value, options, ct).ConfigureAwait(false);
    }

    public void KeepRecords() => context.KeepRecords();

    public void DiscardRecords() => context.DiscardRecords();
}
