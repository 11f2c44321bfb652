namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// The fsyncs of one checkpoint, spread evenly over the WAL's next appends. In one burst they would fill the disk's
/// queue, and delay every commit until they end. Not thread-safe.
/// </summary>
/// <param name="segments">The segments that have records before <paramref name="end"/>.</param>
/// <param name="end">The log sequence number (LSN) up to which the checkpoint frees the ring.</param>
/// <param name="spreadBytes">The number of appended bytes over which to spread the fsyncs; 0 for no pauses.</param>
/// <param name="deletesFile">True if the WAL had stopped accepting appends, and must be deleted afterwards.</param>
internal sealed class WalCheckpoint(List<WalSegment> segments, long end, long spreadBytes, bool deletesFile)
{
    private int _next;

    internal long End => end;

    internal bool DeletesFile => deletesFile;

    internal bool IsComplete => _next == segments.Count;

    /// <summary>The end of the WAL at which the next fsync is due. Only for an incomplete checkpoint.</summary>
    internal long NextSyncLsn => end + (spreadBytes * _next / segments.Count);

    /// <summary>The segments whose log is closed or has failed. Their records must be replayed.</summary>
    internal List<WalSegment> WithoutWriter { get; } = [];

    /// <summary>Runs the fsyncs that are due when the WAL ends at <paramref name="lsn"/>. Blocks.</summary>
    /// <param name="lsn">The end of the WAL.</param>
    /// <param name="inParallel">Runs a loop with the given number of iterations.</param>
    internal void SyncDue(long lsn, Action<int, Action<int>> inParallel)
    {
        var first = _next;
        while (!IsComplete && NextSyncLsn <= lsn)
            _next++;
        var isSynced = new bool[_next - first];
        inParallel(isSynced.Length, i => isSynced[i] = segments[first + i].TrySync());
        WithoutWriter.AddRange(segments.GetRange(first, isSynced.Length).Where((_, i) => !isSynced[i]));
    }
}
