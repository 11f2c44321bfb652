using System.Runtime.CompilerServices;

namespace RaftLog.Client.Producing;

/// <summary>Collects the failures of enqueued records, and decides which flushes report them. Thread-safe.</summary>
/// <remarks>
/// <list type="number">
/// <item>
/// The next flush in the record's <see cref="FlushScope"/> reports a failure, even if another flush has reported it
/// before.
/// </item>
/// <item>
/// Unless a flush in the record's scope is already running, the next flush of any caller reports the failure too: a
/// program may enqueue in one task and flush in another.
/// </item>
/// <item>
/// A running flush also reports the failure if either the record or the flush has no scope, because the record may
/// belong to the caller of that flush.
/// </item>
/// </list>
/// </remarks>
internal sealed class FlushReport
{
    /// <summary>
    /// The maximum number of new scopes between flushes. A scope ends with the async method that created it, so without
    /// a limit a helper method that enqueues one record would allocate for each record.
    /// </summary>
    private const int NewScopesMax = 4096;

    private readonly Lock _gate = new();
    private readonly List<Flush> _running = [];
    private readonly Dictionary<FlushScope, Failures> _unreported = [];
    private readonly ConditionalWeakTable<FlushScope, Failures> _reportedElsewhere = [];
    private int _newScopes;

    /// <summary>
    /// Returns the caller's scope, creating it if necessary. An async method between the caller and this call would
    /// discard a new scope.
    /// </summary>
    internal FlushScope EnterScope()
    {
        if (FlushScope.Current is { } scope)
        {
            if (scope.EndedBy is { } other && other != this)
                scope.EndedBy = null;
            return scope;
        }

        if (Volatile.Read(ref _newScopes) >= NewScopesMax)
            return FlushScope.Unknown;
        Interlocked.Increment(ref _newScopes);
        return FlushScope.Current = new FlushScope { EndedBy = this };
    }

    /// <summary>Notes the failure of a batch's enqueued records.</summary>
    internal void RecordFailure(ProducerBatch batch, RaftLogException failure)
    {
        lock (_gate)
        {
            foreach (var (scope, records) in batch.CountByScope())
            {
                _unreported[scope] = new Failures(records, failure).After(_unreported.GetValueOrDefault(scope));
                foreach (var flush in _running)
                {
                    if (flush.Scope == scope || flush.Scope is null || scope == FlushScope.Unknown)
                        flush.ObservedFailure ??= failure;
                }
            }
        }
    }

    /// <summary>
    /// Runs a flush in the caller's scope. Not async, for the same reason as <see cref="EnterScope"/>.
    /// </summary>
    /// <exception cref="RaftLogException">A record could not be delivered.</exception>
    internal Task FlushAsync(Func<CancellationToken, Task> waitForResults, CancellationToken ct)
    {
        var flush = new Flush(FlushScope.Current);

        // Tasks that the caller starts later get scopes of their own.
        if (flush.Scope?.EndedBy == this)
            FlushScope.Current = null;
        Volatile.Write(ref _newScopes, 0);
        return RunAsync(flush, waitForResults, ct);
    }

    /// <summary>
    /// Removes and returns the failures that no flush has reported. Skips a failure if a flush in its scope is running,
    /// because that flush will report it.
    /// </summary>
    internal Failures? TakeUnreported() => Take(own: null);

    private async Task RunAsync(Flush flush, Func<CancellationToken, Task> waitForResults, CancellationToken ct)
    {
        Failures? failures;
        lock (_gate)
            _running.Add(flush);
        try
        {
            await waitForResults(ct).ConfigureAwait(false);
            failures = Take(flush.Scope);
        }
        finally
        {
            lock (_gate)
                _running.Remove(flush);
        }

        if (failures is { Records: > 1 })
            throw failures.First.WithDetail(
                $"That is the first of {failures.Records} records that were not delivered. To identify them, await the Delivery of each."
            );
        if ((failures?.First ?? flush.ObservedFailure) is { } failure)
            throw failure.Copy();
    }

    private Failures? Take(FlushScope? own)
    {
        lock (_gate)
        {
            Failures? all = null;
            if (own is not null && _reportedElsewhere.TryGetValue(own, out all))
                _reportedElsewhere.Remove(own);
            foreach (var (scope, failures) in _unreported)
            {
                if (scope != own && _running.Exists(f => f.Scope == scope))
                    continue;
                _unreported.Remove(scope);
                all = failures.After(all);
                if (scope != own)
                    _reportedElsewhere.AddOrUpdate(
                        scope,
                        failures.After(_reportedElsewhere.TryGetValue(scope, out var earlier) ? earlier : null)
                    );
            }

            return all;
        }
    }

    /// <summary>A number of failed records, and the first failure.</summary>
    internal sealed record Failures(long Records, RaftLogException First)
    {
        internal Failures After(Failures? earlier) =>
            earlier is null ? this : earlier with { Records = earlier.Records + Records };
    }

    private sealed class Flush(FlushScope? scope)
    {
        internal FlushScope? Scope => scope;

        /// <summary>The first failure during the flush that may concern its caller.</summary>
        internal RaftLogException? ObservedFailure { get; set; }
    }
}
