namespace RaftLog.Client.Hosting;

/// <summary>
/// Processes consumed records. Added by <c>RaftLogBuilder.AddHandler</c>; resolved from a new scope for each
/// attempt.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IRecordHandler<TKey, TValue>
{
    /// <summary>
    /// Processes one record. The record is retried if this method throws, and may be redelivered after a crash, so the
    /// handler must be idempotent.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="ct">
    /// Cancelled when the application's shutdown timeout expires. The record is then redelivered.
    /// </param>
    ValueTask HandleAsync(ConsumedRecord<TKey, TValue> record, CancellationToken ct);
}
