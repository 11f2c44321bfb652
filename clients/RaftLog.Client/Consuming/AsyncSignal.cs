namespace RaftLog.Client.Consuming;

/// <summary>
/// An async change notification. To avoid missed wake-ups, read <see cref="Next"/>, check the condition, and then await
/// the task. Thread-safe.
/// </summary>
internal sealed class AsyncSignal
{
    private TaskCompletionSource _next = New();

    /// <summary>Completes at the next <see cref="Set"/>.</summary>
    internal Task Next => Volatile.Read(ref _next).Task;

    internal void Set() => Interlocked.Exchange(ref _next, New()).SetResult();

    /// <summary>Waits for a signal or a timeout.</summary>
    internal static async ValueTask WaitAsync(Task next, TimeSpan limit, TimeProvider time)
    {
        if (limit > TimeSpan.Zero)
            await next.WaitAsync(limit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
