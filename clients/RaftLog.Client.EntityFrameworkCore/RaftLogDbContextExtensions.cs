using RaftLog.Client.EntityFrameworkCore.Outbox;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Adds records to the outbox of a context.</summary>
public static class RaftLogDbContextExtensions
{
    /// <summary>
    /// Serializes a record, and tracks it like a new entity. <c>SaveChanges</c> stores it, and it is published if and
    /// only if that transaction commits. The call needs no broker, unless a serializer asks a schema registry.
    /// </summary>
    /// <param name="context">A context for which <c>AddOutbox</c> is registered.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key, whose records keep their order; null for no order.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Optional headers, timestamp and partition.</param>
    /// <param name="ct">Cancels the wait for a serializer.</param>
    /// <typeparam name="TKey">The type of the key. <c>AddProducer</c> sets the serializers of both types.</typeparam>
    /// <typeparam name="TValue">The type of the value.</typeparam>
    /// <returns>The record's id, which it carries in <see cref="OutboxOptions.IdHeader"/>.</returns>
    /// <exception cref="ArgumentException">
    /// The topic's name or the partition is invalid, a type has no serializer, or the partitioner is a custom one.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The context has no outbox, no relay reads its table, or it has records of a save that has failed twice.
    /// </exception>
    public static Task<Guid> AddRecordAsync<TKey, TValue>(
        this DbContext context,
        string topic,
        TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var outbox = OutboxInterceptor.Of(context);
        return outbox.Writer.AddAsync(context, outbox.PendingOf(context), topic, key, value, options, ct);
    }

    /// <summary>
    /// Confirms the unsaved records after a failed save or a rollback, so that the next save stores them.
    /// </summary>
    /// <param name="context">A context for which <c>AddOutbox</c> is registered.</param>
    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    public static void KeepRecords(this DbContext context) => PendingOf(context).Keep();

    /// <summary>
    /// Drops all unsaved records, and keeps the other changes. To repeat failed work, prefer
    /// <c>ChangeTracker.Clear()</c>, which drops both.
    /// </summary>
    /// <inheritdoc cref="KeepRecords"/>
    public static void DiscardRecords(this DbContext context) => PendingOf(context).Discard();

    private static PendingRecords PendingOf(DbContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return OutboxInterceptor.Of(context).PendingOf(context);
    }
}
