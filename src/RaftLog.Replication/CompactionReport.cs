namespace RaftLog.Replication;

/// <summary>The statistics of one compaction pass.</summary>
/// <param name="BytesRead">Bytes read to build the key map and to rewrite segments.</param>
/// <param name="BytesWritten">Bytes written to new segments.</param>
/// <param name="BytesRemoved">The reduction in total batch size.</param>
/// <param name="RecordsRemoved">The number of records and markers removed.</param>
/// <param name="KeyMapBytes">The size of the key map.</param>
/// <param name="Duration">The elapsed time, including throttling.</param>
public readonly record struct CompactionReport(
    long BytesRead,
    long BytesWritten,
    long BytesRemoved,
    long RecordsRemoved,
    long KeyMapBytes,
    TimeSpan Duration
);
