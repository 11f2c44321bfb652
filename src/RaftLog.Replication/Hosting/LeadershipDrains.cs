namespace RaftLog.Replication.Hosting;

/// <summary>The callers that wait until a stopping broker has transferred its leaderships. Thread-safe.</summary>
/// <param name="time">The clock for timeouts.</param>
/// <param name="countLeaders">Counts the leaderships that are still to be transferred.</param>
internal sealed class LeadershipDrains(TimeProvider time, Func<int> countLeaders)
{
    private readonly Lock _gate = new();
    private volatile Drain[] _drains = [];

    /// <summary>Returns the number of leaderships that remain, once that is 0 or the timeout has passed.</summary>
    internal Task<int> WaitAsync(TimeSpan timeout)
    {
        var drain = new Drain(time.GetTimestamp(), timeout);
        lock (_gate)
            _drains = [.. _drains, drain];
        return drain.Completion.Task;
    }

    /// <summary>Completes the waits that are over, or all waits if the broker is stopping now.</summary>
    internal void Complete(bool isStopping = false)
    {
        if (_drains.Length == 0)
            return;
        var left = countLeaders();
        lock (_gate)
        {
            foreach (var drain in _drains)
            {
                if (isStopping || left == 0 || time.GetElapsedTime(drain.Start) >= drain.Timeout)
                    drain.Completion.TrySetResult(left);
            }

            _drains = Array.FindAll(_drains, static drain => !drain.Completion.Task.IsCompleted);
        }
    }

    private sealed record Drain(long Start, TimeSpan Timeout)
    {
        internal TaskCompletionSource<int> Completion { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
