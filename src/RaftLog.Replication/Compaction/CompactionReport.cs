namespace RaftLog.Replication.Compaction;

/// <summary>What one pass over a log has done.</summary>
/// <param name="BytesRead">Read to learn keys and to rewrite.</param>
/// <param name="BytesWritten">Written into new segments.</param>
/// <param name="BytesRemoved">By how much the batches got shorter.</param>
/// <param name="RecordsRemoved">Records and markers that went.</param>
/// <param name="KeyMapBytes">The memory that it had for keys.</param>
/// <param name="Duration">From its beginning to its end, pauses included.</param>
public readonly record struct CompactionReport(long BytesRead, long BytesWritten, long BytesRemoved, long RecordsRemoved, long KeyMapBytes, TimeSpan Duration);
