using RaftLog.Primitives;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// Exponential backoff for reaching a leader. The first delays suit a leadership transfer, and the maximum suits an
/// election.
/// </summary>
internal sealed class LeaderRetryBackoff(TimeProvider time)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(200);

    private readonly long _started = time.GetTimestamp();
    private long _failures;

    /// <summary>The time since the first attempt began.</summary>
    internal TimeSpan Elapsed => time.GetElapsedTime(_started);

    internal Task WaitAsync() => Task.Delay(ExponentialBackoff.Delay(FirstDelay, DelayMax, ++_failures), time);
}
