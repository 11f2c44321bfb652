namespace RaftLog.Client.Hosting;

/// <summary>
/// Processes records in batches. Added by <c>RaftLogBuilder.AddBatchHandler</c>; resolved from a new scope for
/// each attempt.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IBatchHandler<TKey, TValue>
{
    /// <summary>
    /// Processes one batch. If this method throws, the records are redelivered in smaller batches until the failing
    /// record is isolated. They may also be redelivered after a crash, so the handler must be idempotent.
    /// </summary>
    /// <param name="records">At least one record, grouped by partition and in offset order.</param>
    /// <param name="ct">
    /// Cancelled when the application's shutdown timeout expires. The records are then redelivered.
    /// </param>
    ValueTask HandleAsync(IReadOnlyList<ConsumedRecord<TKey, TValue>> records, CancellationToken ct);
}
