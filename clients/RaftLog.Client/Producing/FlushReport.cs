namespace RaftLog.Client.Producing;

/// <summary>What a flush has to say about records whose callers did not wait. Thread-safe.</summary>
internal sealed class FlushReport
{
    private RaftLogException? _first;
    private long _records;

    /// <summary>Notes a failure; the first one since the last flush counts.</summary>
    internal void Note(ProducerBatch batch, RaftLogException failure)
    {
        if (!batch.HasEnqueued) return;
        Interlocked.Add(ref _records, batch.Count);
        Interlocked.CompareExchange(ref _first, failure, null);
    }

    /// <summary>Throws what was noted, once.</summary>
    /// <exception cref="RaftLogException">A record could not be delivered.</exception>
    internal void ThrowIfFailed()
    {
        var (records, first) = Take();
        if (first is null) return;
        throw records > 1
            ? first.And($"That is the first of {records} records that were not delivered. To know which, await the Delivery of each.")
            : first.ForAnother();
    }

    /// <summary>What was noted since the last time: how many records, and why the first of them failed.</summary>
    internal (long Records, RaftLogException? First) Take() => (Interlocked.Exchange(ref _records, 0), Interlocked.Exchange(ref _first, null));
}
