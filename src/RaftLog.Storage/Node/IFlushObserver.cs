namespace RaftLog.Storage.Node;

/// <summary>
/// Receives errors from the <see cref="Flusher"/>. Called on flusher threads; must not block or throw.
/// </summary>
public interface IFlushObserver
{
    /// <summary>
    /// Called when a flush throws, which is a bug. The thread continues, and the flush is not retried unless it is
    /// scheduled again.
    /// </summary>
    void OnEscapedException(IFlushable flushable, Exception exception);
}
