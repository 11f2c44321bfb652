namespace RaftLog.Client.Hosting;

/// <summary>
/// Processes the records of a share group. Each delivery gets its own dependency injection scope, and its lock is
/// renewed while the handler runs. Register it with <c>RaftLogBuilder.AddQueueHandler</c>.
/// </summary>
public interface IQueueHandler<TKey, TValue>
{
    /// <summary>
    /// Returning accepts the record and throwing releases it, unless the handler has acknowledged it itself.
    /// </summary>
    /// <param name="delivery">The record, which may be delivered more than once.</param>
    /// <param name="ct">Cancelled when the lock is lost, or when the host's shutdown timeout has passed.</param>
    ValueTask HandleAsync(ShareDelivery<TKey, TValue> delivery, CancellationToken ct);
}
