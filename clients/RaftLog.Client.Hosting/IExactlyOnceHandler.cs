namespace RaftLog.Client.Hosting;

/// <summary>
/// Transforms input records into output records with exactly-once semantics. Added by
/// <c>RaftLogBuilder.AddExactlyOnceHandler</c>; resolved from a new scope for each attempt.
/// </summary>
/// <typeparam name="TKey">The type of the input keys.</typeparam>
/// <typeparam name="TValue">The type of the input values.</typeparam>
public interface IExactlyOnceHandler<TKey, TValue>
{
    /// <summary>
    /// Processes one record. May be called several times for a record, but only one call's output is committed. Other
    /// side effects, such as writes to a database or through a <see cref="Producer{TKey,TValue}"/>, happen at least
    /// once.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="output">
    /// Collects output records until this call completes. If the call throws, its output is discarded.
    /// </param>
    /// <param name="ct">
    /// Cancelled when the application's shutdown timeout expires. The record is then redelivered.
    /// </param>
    ValueTask HandleAsync(ConsumedRecord<TKey, TValue> record, IRecordOutput output, CancellationToken ct);
}
