namespace RaftLog.Client;

/// <summary>
/// The failures of the records that were enqueued through one producer object, or by one handler attempt. Guarded by
/// the lock of the <c>FlushReport</c>.
/// </summary>
internal sealed class FlushScope
{
    private static long _sequence;

    private long _failedAt;
    private RaftLogException? _latest;

    /// <summary>Increases with each failure in the process. It orders failures, scopes and handler attempts.</summary>
    internal static long Sequence => Interlocked.Read(ref _sequence);

    /// <summary>The value of <see cref="Sequence"/> when this scope was created.</summary>
    internal long BegunAt { get; } = Sequence;

    /// <summary>True if the scope has the records that a handler attempt enqueued on the shared producer.</summary>
    internal bool IsOfAttempt { get; init; }

    /// <summary>The number of failed records. It never decreases.</summary>
    internal long Failed { get; private set; }

    /// <summary>The value of <see cref="Failed"/> at the last flush that reported a new failure.</summary>
    internal long Reported { get; private set; }

    /// <summary>The first failure after the last report, or else the first failure in that report.</summary>
    internal RaftLogException? Example { get; private set; }

    internal void Add(int records, RaftLogException failure)
    {
        if (Failed == Reported)
            Example = failure;
        Failed += records;
        (_failedAt, _latest) = (Interlocked.Increment(ref _sequence), failure);
    }

    /// <summary>Returns the latest failure if it is later than a value of <see cref="Sequence"/>.</summary>
    internal RaftLogException? FailureAfter(long sequence) => _failedAt > sequence ? _latest : null;

    internal void MarkReported() => Reported = Failed;
}
