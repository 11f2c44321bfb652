namespace RaftLog.Client.Consuming;

/// <summary>The fetched records that wait for the workers of <c>RunAsync</c>. Thread-safe.</summary>
internal interface IRecordQueues
{
    /// <summary>The most bytes of one partition that a fetch should return.</summary>
    int FetchBytesMax { get; }

    /// <summary>Applies a pause, a resume, a seek or the end of backpressure.</summary>
    void Refresh();

    /// <summary>
    /// Returns the offset at which a seek must continue. Records start out of order, so a seek to a started record, or
    /// just past it, would skip the earlier records that are still queued.
    /// </summary>
    long SeekTarget(PartitionFetchState fetchState, long offset);
}
