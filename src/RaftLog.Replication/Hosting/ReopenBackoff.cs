using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// The backoff before reopening a replica after a disk failure. Starts at 2 s and doubles, because a dying disk keeps
/// failing.
/// </summary>
internal sealed class ReopenBackoff(TimeProvider time)
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<RaftGroupId, (int Failures, long At)> _last = new();

    /// <summary>
    /// Records a failure and returns the delay. The backoff resets after a long period without failures.
    /// </summary>
    internal TimeSpan Next(RaftGroupId replica)
    {
        var now = time.GetTimestamp();
        var failures = _last
            .AddOrUpdate(replica, (1, now), (_, last) =>
                (time.GetElapsedTime(last.At, now) > Longest * 2 ? 1 : last.Failures + 1, now)
            )
            .Failures;
        return ExponentialBackoff.Delay(TimeSpan.FromSeconds(2), Longest, failures);
    }
}
