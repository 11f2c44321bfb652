namespace RaftLog.Storage.Log.Wal;

/// <summary>One write to a segment file, as found in the WAL.</summary>
/// <param name="Lsn">The log sequence number at which the WAL stores the written bytes.</param>
/// <param name="Position">The position of the bytes in the segment file.</param>
/// <param name="Length">The number of bytes; 0 for a revocation.</param>
/// <param name="ChainSeed">The segment's chain seed, which distinguishes it from another file of the same name.</param>
internal readonly record struct WalRecord(long Lsn, long Position, int Length, uint ChainSeed)
{
    internal bool IsRevocation => Length == 0;
}
