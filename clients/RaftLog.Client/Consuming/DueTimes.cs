namespace RaftLog.Client.Consuming;

/// <summary>
/// Stops a partition at a record that is not due yet, so that the record occupies no worker that the due records of
/// other partitions need. Used only on the read loop.
/// </summary>
/// <param name="flow">The consumer's flow.</param>
/// <param name="delayOf">Returns the time until a record with the given timestamp is due.</param>
internal sealed class DueTimes(ConsumerFlow flow, Func<DateTimeOffset, TimeSpan> delayOf)
{
    /// <summary>A deferred record is fetched again, so a shorter wait is left to the handler.</summary>
    private static readonly TimeSpan DelayMin = TimeSpan.FromSeconds(1);

    /// <summary>Returns true if the record is not due. Its partition is then fetched again when it is due.</summary>
    internal bool TryDefer(PartitionFetchState fetchState, long offset, DateTimeOffset timestamp)
    {
        var (time, delay) = (flow.PollTimer.Time, delayOf(timestamp));

        // A timestamp far in the future would defer the record again and again.
        if (delay <= DelayMin || timestamp - time.GetUtcNow() > delay)
            return false;
        _ = ResumeAsync(fetchState.Defer(offset));
        return true;

        async Task ResumeAsync(Action resume)
        {
            await Task.Delay(delay, time, fetchState.EndToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            resume();
            flow.Wake();
        }
    }
}
