namespace RaftLog.Client.Consuming;

/// <summary>Waits between two attempts at a record.</summary>
internal interface IRetryWaiter
{
    /// <summary>
    /// Returns when the next attempt may start. That is early if a stop or a handover needs the record.
    /// </summary>
    /// <param name="backoff">The delay.</param>
    /// <param name="isStalled">True if the record has used up its attempts, but cannot be given up.</param>
    /// <exception cref="OperationCanceledException">The record is left to the partition's next owner.</exception>
    Task WaitAsync(TimeSpan backoff, bool isStalled);
}
