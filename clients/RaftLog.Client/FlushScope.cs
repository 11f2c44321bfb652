namespace RaftLog.Client;

/// <summary>
/// The failures of the records that were enqueued through one producer object. Guarded by the lock of the
/// <c>FlushReport</c>.
/// </summary>
/// <param name="earlierSharedFailures">The value of <see cref="EarlierSharedFailures"/>.</param>
internal sealed class FlushScope(long earlierSharedFailures)
{
    /// <summary>The number of failed records in the shared scope when this scope was created.</summary>
    internal long EarlierSharedFailures => earlierSharedFailures;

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
    }

    internal void MarkReported() => Reported = Failed;
}
