namespace RaftLog.Client.Producing;

/// <summary>Counts the failures of enqueued records, and decides which flushes report them. Thread-safe.</summary>
/// <remarks>
/// A producer cannot tell its callers apart, so a flush never takes a failure away from the other flushes.
/// <list type="bullet">
/// <item>
/// A flush of the <see cref="Shared"/> scope reports its failures, and those that other scopes have not reported. It
/// repeats them until the retention has passed since a new failure was last reported.
/// </item>
/// <item>
/// A flush of another scope reports all failures of that scope. It also reports the failures in the shared scope since
/// the scope was created, because the caller may have enqueued through a helper that has the shared producer.
/// </item>
/// </list>
/// </remarks>
internal sealed class FlushReport(TimeSpan retention, TimeProvider time)
{
    /// <summary>Bounds the memory for scopes that are never flushed.</summary>
    private const int UnflushedScopesMax = 1024;

    private readonly Lock _gate = new();

    /// <summary>The failures that the shared scope reports.</summary>
    private readonly FlushScope _all = new(earlierSharedFailures: 0);

    /// <summary>The failures of other scopes that no flush has reported.</summary>
    private readonly Dictionary<FlushScope, (int Records, RaftLogException First)> _unflushed = [];
    private long _reportedAt;
    private long _forgotten;

    /// <summary>The scope of the producer that the client has created.</summary>
    internal FlushScope Shared { get; } = new(earlierSharedFailures: 0);

    internal FlushScope CreateScope()
    {
        lock (_gate)
            return new FlushScope(Shared.Failed);
    }

    /// <summary>Notes the failure of a batch's enqueued records.</summary>
    internal void RecordFailure(ProducerBatch batch, RaftLogException failure)
    {
        lock (_gate)
        {
            foreach (var (scope, records) in batch.CountByScope())
            {
                scope.Add(records, failure);
                if (scope == Shared)
                    _all.Add(records, failure);
                else if (!_unflushed.TryAdd(scope, (records, failure)))
                    _unflushed[scope] = (_unflushed[scope].Records + records, _unflushed[scope].First);
            }

            if (_unflushed.Count > UnflushedScopesMax)
                AdoptUnflushed();
        }
    }

    /// <exception cref="RaftLogException">A record could not be delivered.</exception>
    internal async Task FlushAsync(FlushScope scope, Func<CancellationToken, Task> waitForResults, CancellationToken ct)
    {
        long forgotten,
            reported;
        lock (_gate)
        {
            if (retention != Timeout.InfiniteTimeSpan && time.GetElapsedTime(_reportedAt) >= retention)
                _forgotten = _all.Reported;
            (forgotten, reported) = (_forgotten, _all.Reported);
        }

        await waitForResults(ct).ConfigureAwait(false);
        lock (_gate)
        {
            if ((scope == Shared ? ReportAll(forgotten, reported) : Report(scope)) is { } failure)
                throw failure;
        }
    }

    /// <summary>Describes the failures that no flush has reported; null if there are none.</summary>
    internal (long Records, string Message)? FindUnreported()
    {
        lock (_gate)
        {
            AdoptUnflushed();
            return _all is { Example: { } example } && _all.Failed > _all.Reported
                ? (_all.Failed - _all.Reported, example.Message)
                : null;
        }
    }

    private static RaftLogException Describe(RaftLogException example, long records) =>
        records > 1
            ? example.WithDetail(
                $"That is the first of {records} records that were not delivered. To identify them, await the Delivery of each."
            )
            : example.Copy();

    private void AdoptUnflushed()
    {
        foreach (var (records, first) in _unflushed.Values)
            _all.Add(records, first);
        _unflushed.Clear();
    }

    private RaftLogException? Report(FlushScope scope)
    {
        _unflushed.Remove(scope);
        if (scope.Example is { } own)
            return Describe(own, scope.Failed);
        return Shared.Failed > scope.EarlierSharedFailures ? Shared.Example?.Copy() : null;
    }

    /// <param name="forgotten">The number of failures that had expired when the flush began.</param>
    /// <param name="reported">The number of failures that had been reported when the flush began.</param>
    private RaftLogException? ReportAll(long forgotten, long reported)
    {
        AdoptUnflushed();
        if (_all.Example is not { } example || _all.Failed == forgotten)
            return null;
        if (_all.Failed == reported)
            return example.AsRepeated(
                "An earlier flush has reported this failure, so the record may be another caller's. To flush only your own records, use CreateFlushScope. See also FlushFailureRetention."
            );
        if (_all.Failed > _all.Reported)
            _reportedAt = time.GetTimestamp();
        _all.MarkReported();
        Shared.MarkReported();
        return Describe(example, _all.Failed - reported);
    }
}
