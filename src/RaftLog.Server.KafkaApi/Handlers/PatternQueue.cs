using RaftLog.Coordination.Patterns;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>Matches clients' regular expressions on at most two threads of the pool. Thread-safe.</summary>
/// <remarks>
/// An expression that exceeds a small work budget is matched again from the start in a second queue, so that cheap
/// expressions do not wait for expensive ones.
/// </remarks>
internal sealed class PatternQueue
{
    private readonly MatchQueue _cheap = new(stepsMax: 2_000_000, queuedMax: 128);
    private readonly MatchQueue _expensive = new(stepsMax: 100_000_000, queuedMax: 8);

    /// <summary>
    /// Matches an expression against names, which are enumerated on the pool, possibly twice. Returns null when the
    /// queue is full.
    /// </summary>
    internal async Task<PatternResult?> MatchAsync(string pattern, IEnumerable<string> names)
    {
        var result = await _cheap.MatchAsync(pattern, names);
        return result is { IsOverBudget: true } ? await _expensive.MatchAsync(pattern, names) : result;
    }

    private sealed class MatchQueue(long stepsMax, int queuedMax)
    {
        private readonly TaskScheduler _scheduler = new ConcurrentExclusiveSchedulerPair(
            TaskScheduler.Default,
            maxConcurrencyLevel: 1,
            maxItemsPerTask: 1
        ).ExclusiveScheduler;
        private int _queued;

        internal async Task<PatternResult?> MatchAsync(string pattern, IEnumerable<string> names)
        {
            try
            {
                if (Interlocked.Increment(ref _queued) > queuedMax)
                    return null;
                return await Task.Factory.StartNew(
                    () => PatternResult.Of(pattern, names, stepsMax),
                    CancellationToken.None,
                    TaskCreationOptions.RunContinuationsAsynchronously,
                    _scheduler
                );
            }
            finally
            {
                Interlocked.Decrement(ref _queued);
            }
        }
    }
}
